// Names of the functions and events that most contracts have, by the first bytes of their hashes (ERC-20, ERC-721, ERC-1155).

const functions = {
  "0x06fdde03": "name", "0x095ea7b3": "approve", "0x18160ddd": "totalSupply", "0x23b872dd": "transferFrom", "0x313ce567": "decimals",
  "0x40c10f19": "mint", "0x42842e0e": "safeTransferFrom", "0x42966c68": "burn", "0x70a08231": "balanceOf", "0x95d89b41": "symbol",
  "0xa22cb465": "setApprovalForAll", "0xa9059cbb": "transfer", "0xd0e30db0": "deposit", "0xdd62ed3e": "allowance", "0xf242432a": "safeTransferFrom",
};

const events = {
  "0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef": "Transfer",
  "0x8c5be1e5ebec7d5bd14f71427d1e84f3dd0314c0f7b2291e5b200ac8c7c3b925": "Approval",
  "0x17307eab39ab6107e8899845ad3d59bd9653f200f220920489ca2b5937696c31": "ApprovalForAll",
  "0xc3d58168c5ae7397731d063d5bbf3d657854427343f4c083240f7aacaa2d0f62": "TransferSingle",
  "0x8be0079c531659141344cd1fd0a4f28419497f9722a3daafe3b4186f6b6457e0": "OwnershipTransferred",
};

/** What a call's input asks for: a known name, or the first four bytes; null without any. */
export const functionName = (input) => (input && input.length >= 10 ? functions[input.slice(0, 10)] ?? input.slice(0, 10) : null);

export const eventName = (topics) => (topics.length ? events[topics[0]] ?? null : null);
