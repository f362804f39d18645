// The default Keccak-256 (FIPS 202 with Ethereum's padding). Unaudited.
// Lane x + 5y of the state is the pair of 32-bit words at index 2(x + 5y), low word first.

const RATE = 136;

/** The source lane and the rotation of each lane in the rho and pi steps (FIPS 202, algorithms 2 and 3). */
const SOURCES = new Uint8Array(25);
const ROTATIONS = new Uint8Array(25);
for (let step = 0, x = 1, y = 0; step < 24; step++) {
  const source = x + 5 * y;
  [x, y] = [y, (2 * x + 3 * y) % 5];
  SOURCES[x + 5 * y] = source;
  ROTATIONS[x + 5 * y] = (((step + 1) * (step + 2)) / 2) % 64;
}

/** The constants of the iota step (algorithm 5). */
const ROUND_CONSTANTS = new Int32Array(48);
for (let step = 0, register = 1; step < 24 * 7; step++) {
  const bit = 2 ** (step % 7) - 1;
  ROUND_CONSTANTS[2 * Math.floor(step / 7) + (bit >> 5)] |= (register & 1) << (bit & 31);
  register = (register << 1) ^ (register & 0x80 ? 0x171 : 0);
}

const parity = new Int32Array(10);
const moved = new Int32Array(50);

function permute(state) {
  for (let round = 0; round < 24; round++) {
    for (let i = 0; i < 10; i++) parity[i] = state[i] ^ state[i + 10] ^ state[i + 20] ^ state[i + 30] ^ state[i + 40];
    for (let i = 0; i < 10; i++) {
      const next = (i + 2) % 10;
      const change = parity[(i + 8) % 10] ^ ((parity[next] << 1) | (parity[next ^ 1] >>> 31));
      for (let word = i; word < 50; word += 10) state[word] ^= change;
    }
    for (let i = 0; i < 50; i++) {
      // A rotation by 32 bits or more first swaps the two words.
      const rotation = ROTATIONS[i >> 1];
      const source = 2 * SOURCES[i >> 1] + ((i & 1) ^ (rotation >> 5));
      const bits = rotation & 31;
      moved[i] = bits ? (state[source] << bits) | (state[source ^ 1] >>> (32 - bits)) : state[source];
    }
    for (let row = 0; row < 50; row += 10) {
      for (let i = 0; i < 10; i++) state[row + i] = moved[row + i] ^ (~moved[row + ((i + 2) % 10)] & moved[row + ((i + 4) % 10)]);
    }
    state[0] ^= ROUND_CONSTANTS[2 * round];
    state[1] ^= ROUND_CONSTANTS[2 * round + 1];
  }
}

class Keccak256 {
  #state = new Int32Array(50);
  #position = 0;

  #absorb(byte, position) {
    this.#state[position >> 2] ^= byte << (8 * (position & 3));
  }

  update(bytes) {
    for (let i = 0; i < bytes.length; i++) {
      this.#absorb(bytes[i], this.#position);
      this.#position = (this.#position + 1) % RATE;
      if (this.#position === 0) permute(this.#state);
    }
    return this;
  }

  clone() {
    const copy = new Keccak256();
    copy.#state.set(this.#state);
    copy.#position = this.#position;
    return copy;
  }

  /** Returns the hash. The object can't be used afterwards. */
  digest() {
    this.#absorb(0x01, this.#position);
    this.#absorb(0x80, RATE - 1);
    permute(this.#state);
    return new Uint8Array(32).map((_, index) => this.#state[index >> 2] >>> (8 * (index & 3)));
  }
}

/** An incremental hash, because the MACs of RLPx are running hashes of the whole stream. */
export const keccak256 = { create: () => new Keccak256() };
