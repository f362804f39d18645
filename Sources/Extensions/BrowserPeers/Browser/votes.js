// The vote tally that Clique and QBFT share. A tally is an immutable `{validators, votes}`, with validators in ascending order.

/** Returns the tally after a vote, which replaces the voter's earlier vote on the same subject. */
export function castVote({ validators, votes }, voter, subject, isAddition) {
  const others = withdrawVote({ validators, votes }, voter, subject).votes;
  return { validators, votes: [...others, { voter, subject, isAddition }] };
}

export function withdrawVote({ validators, votes }, voter, subject) {
  return { validators, votes: votes.filter((vote) => vote.voter !== voter || vote.subject !== subject) };
}

/** Returns the tally after adding or removing `subject`, if more than half of the validators have voted for that. */
export function applyMajority({ validators, votes }, subject, isAddition) {
  const support = votes.filter((vote) => vote.subject === subject && vote.isAddition === isAddition).length;
  if (2 * support <= validators.length) return { validators, votes };
  const others = validators.filter((validator) => validator !== subject);
  return {
    validators: isAddition ? [...others, subject].sort() : others,
    votes: votes.filter((vote) => vote.subject !== subject && (isAddition || vote.voter !== subject)),
  };
}
