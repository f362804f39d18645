// Numbers, times and hashes as people read them.

const grouped = new Intl.NumberFormat("en");
const short = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });

/** A JSON-RPC quantity (`0x…`) as a number; null stays null. */
export const quantity = (text) => (text === null || text === undefined ? null : Number(text));

export const number = (value) => (value === null || value === undefined ? "–" : grouped.format(value));

/** Three digits are enough for what changes all the time. */
export const rough = (value) =>
  value >= 1000 ? grouped.format(Math.round(value)) : short.format(value < 0.01 ? 0 : value);

export function bytes(value) {
  if (value === null || value === undefined) return "–";
  const units = ["B", "kB", "MB", "GB", "TB"];
  let unit = 0;
  while (value >= 999.5 && unit < units.length - 1) [value, unit] = [value / 1000, unit + 1];
  return `${short.format(value)} ${units[unit]}`;
}

export function duration(seconds) {
  const whole = Math.max(0, Math.round(seconds));
  if (whole < 90) return `${whole} s`;
  if (whole < 5400) return `${Math.round(whole / 60)} min`;
  if (whole < 129600) return `${Math.round(whole / 3600)} h`;
  return `${Math.round(whole / 86400)} days`;
}

export function milliseconds(value) {
  if (value === null || value === undefined) return "–";
  return value < 9.95 ? `${value.toFixed(1)} ms` : value < 9999.5 ? `${grouped.format(Math.round(value))} ms` : duration(value / 1000);
}

/** The time since a Unix time in seconds. The clocks of browser and node may differ a little. */
export function ago(time) {
  const age = Date.now() / 1000 - time;
  // The time of a test chain can be set forward.
  return age < -15 ? `${duration(-age)} ahead` : `${duration(age)} ago`;
}

export const moment = (time) =>
  new Date(time * 1000).toISOString().replace("T", " ").replace(/\.\d+Z/, " UTC");

/** An amount in wei with a unit that keeps it short. */
export function ether(wei) {
  const value = BigInt(wei);
  if (value === 0n) return "0 ETH";
  if (value < 10n ** 15n) return value < 10n ** 6n ? `${grouped.format(value)} wei` : `${decimal(value, 9)} gwei`;
  return `${decimal(value, 18)} ETH`;
}

function decimal(value, digits) {
  const unit = 10n ** BigInt(digits);
  const rest = (value % unit).toString().padStart(digits, "0").slice(0, 6).replace(/0+$/, "");
  return grouped.format(value / unit) + (rest ? `.${rest}` : "");
}

/** The ends of a hash or address. */
export const brief = (hex) => (hex.length > 14 ? `${hex.slice(0, 8)}…${hex.slice(-4)}` : hex);

/** The number of bytes that hexadecimal digits stand for. */
export const size = (hex) => (hex.length - 2) / 2;

export const count = (value, one, many = `${one}s`) => `${number(value)} ${value === 1 ? one : many}`;
