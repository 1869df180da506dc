import { type Code, type Outcome, type Refusal, refusal, refused, type TextFault } from '@idunn/kernel';

/** A location in a configuration file, with the text of its line. Line and column start at 1. */
export interface ConfigLocation {
  readonly file: string;
  readonly line: number;
  readonly column: number;
  /** The source line's text, masked by `withoutCredentials`. */
  readonly text: string;
}

/** One error in a configuration file. A refusal lists all of them in its detail, as `{ faults }`. */
export interface ConfigFault extends ConfigLocation {
  readonly code: Code;
  /** The field, as a path: `step[2].argv`; empty for the file as a whole. */
  readonly field: string;
  /** What is wrong, in one sentence without a full stop. */
  readonly message: string;
  /** The variable that the recipe requires, and to which the binding gives no value. */
  readonly missingVariable?: string;
  /** The line that the fault conflicts with, in this file or another. */
  readonly related?: ConfigLocation;
  /** The way out. It becomes the refusal's remedy, and is no part of the fault's JSON. */
  readonly remedy?: string;
}

/**
 * Masks the hash of a route's password. With the hash, anybody could guess offline, without the router's rate limit.
 */
export const withoutPasswordHash = (text: string): string => text.replaceAll(/(scrypt:[\da-f]{32}:)([\da-f]+)/g, hide);

const hide = (_: string, before: string, secret: string): string => before + '*'.repeat(secret.length);

/**
 * Faults appear in the history and on the page, so this masks the user and password of every URL. In fleet.toml it also
 * masks URL paths, which are the secret of many webhooks. Column positions are preserved.
 */
export function withoutCredentials(line: string, file: string): string {
  const shown = withoutPasswordHash(line).replaceAll(/(https?:\/\/)([^\s"'/]+)(?=@)/gi, hide);
  return /(?:^|\/)fleet\.toml$/.test(file) ? shown.replaceAll(/(https?:\/\/[^\s"'/?]+[/?])([^\s"']+)/gi, hide) : shown;
}

/** The fault for a file that cannot be read, or is not valid text. */
export function unreadable(file: string, { line, column, shown, because }: TextFault): ConfigFault {
  const message = `the file cannot be read: ${because}`;
  const text = withoutCredentials(shown, file);
  return { code: 'configuration-unreadable', file, line, column, text, field: '', message };
}

/** A refusal carries at most this many faults. Its reason gives the total. */
export const FAULT_LIMIT = 200;

/** Combines all faults into one refusal. It has their code if they all share one, otherwise `configuration-invalid`. */
export function faultsRefusal(faults: readonly ConfigFault[]): Refusal {
  const [first] = faults;
  if (first === undefined) throw new TypeError('a refusal needs at least one fault');
  const same = faults.every((fault) => fault.code === first.code);
  const shown = faults.slice(0, FAULT_LIMIT).map(faultJson);
  const where = `${first.file}:${first.line}:${first.column}: ${first.message}`;
  const reason = faults.length === 1 ? `${where}.` : `${faults.length} faults, the first at ${where}.`;
  const whole = refusal(same ? first.code : 'configuration-invalid', reason, { detail: { faults: shown } });
  return { ...whole, remedy: [...new Set(faults.map(({ remedy = whole.remedy }) => remedy))].join(' ') };
}

export const refusedFaults = (faults: readonly ConfigFault[]): Outcome<never> => refused(faultsRefusal(faults));

/** The faults that a refusal carries. Empty for other kinds of refusal. */
export function faultsOf(about: Refusal): readonly ConfigFault[] {
  const detail = about.detail;
  if (detail === null || typeof detail !== 'object' || !('faults' in detail)) return [];
  return detail['faults'] as unknown as readonly ConfigFault[];
}

/** The faults of a refusal, to be joined with others. They keep its remedy, unless that is only the catalogue's. */
export function faultsWithRemedy(about: Refusal): readonly ConfigFault[] {
  const { code, reason, remedy } = about;
  const faults = faultsOf(about);
  return remedy === refusal(code, reason).remedy ? faults : faults.map((fault) => ({ ...fault, remedy }));
}

/**
 * Formats faults for a terminal: location and message, then the line with a mark under the column. Control characters
 * are shown as `·`.
 */
export function renderFaults(faults: readonly ConfigFault[]): string {
  return faults.map(renderFault).join('\n\n');
}

function renderFault(fault: ConfigFault): string {
  const lines = [`${fault.file}:${fault.line}:${fault.column}: ${fault.message} [${fault.code}]`, ...excerpt(fault)];
  if (fault.related !== undefined) {
    const { file, line, column } = fault.related;
    lines.push(`  against ${file}:${line}:${column}`, ...excerpt(fault.related));
  }
  return lines.join('\n');
}

function excerpt({ line, column, text }: ConfigLocation): string[] {
  const margin = `${line}`.padStart(5);
  return [`${margin} | ${printable(text)}`, `${' '.repeat(margin.length)} | ${' '.repeat(column - 1)}^`];
}

const printable = (text: string): string => text.replaceAll(/\p{Cc}/gu, '·');

/** Converts a fault to plain JSON. Omits `related` if it is undefined. */
export function faultJson(given: ConfigFault) {
  const { related, remedy: _, ...fault } = given;
  return { ...fault, ...(related === undefined ? {} : { related: { ...related } }) };
}
