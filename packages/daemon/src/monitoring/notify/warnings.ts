// Tells people the warnings of work that nobody watches.
import { type Message, titleOf } from './message.ts';
import { tabPlace } from './page-link.ts';

export const warningText = (warnings: readonly string[]): string => warnings.map((one) => `Warning: ${one}`).join('\n');

/** Remembers the last warnings of each kind of work, so that a lasting one is not sent with every push or backup. */
export class ToldWarnings {
  readonly #last = new Map<string, readonly string[]>();

  /** Whether any of the warnings is new. Sizes and counts change from day to day, and make none new. */
  note(target: string, work: string, warnings: readonly string[]): boolean {
    const [key, kinds] = [`${target} ${work}`, warnings.map((warning) => warning.replaceAll(/\d+/g, '0'))];
    const last = this.#last.get(key) ?? [];
    if (kinds.length === 0) this.#last.delete(key);
    else this.#last.set(key, kinds);
    return kinds.some((kind) => !last.includes(kind));
  }
}

export const backupWarningMessage = (fleet: string, target: string, warnings: readonly string[]): Message => ({
  title: titleOf(fleet, target, 'Backed up with a warning'),
  detail: warningText(warnings),
  place: tabPlace(target, 'backups'),
  footer: [],
  isUrgent: false,
});
