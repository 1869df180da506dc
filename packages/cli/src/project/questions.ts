// The questions of `idunn up`. With `--yes` each takes its default. Standard output is left to the deployment.
import { type Answer, answered, declined } from '@idunn/client';
import { shellLine } from '@idunn/install/shell';
import { sudoCaller } from '@idunn/install/system';
import type { Environment } from '../edge/environment.ts';
import { printable } from '../render/print.ts';
import { NAMED_AFTER_FOLDER, type ProjectOptions } from './options.ts';

const ATTEMPTS = 5;

export interface Dialogue {
  /** `--yes`: nothing is asked. */
  readonly isScript: boolean;
  say(...lines: readonly string[]): void;
  confirm(question: string, byDefault: boolean): Promise<Answer<boolean>>;
  /** Asks the user to choose, and returns the index of the choice. The default is the first, if there is one. */
  choose(question: string, choices: readonly string[], how?: { readonly hasDefault: boolean }): Promise<Answer<number>>;
  /** Asks until `read` accepts the answer. */
  ask<T>(prompt: string, read: (typed: string) => T | undefined): Promise<Answer<T>>;
  /** The command as it was typed, with these words added. */
  commandWith(...words: readonly string[]): string;
}

export const stopped = (): Answer<never> =>
  declined('init-not-written', 'you stopped, so nothing was deployed', 'Run the command again when you are ready.');

/** Creates the dialogue with the user. Returns `null` if there is neither a terminal nor `--yes`. */
export function dialogueOf(environment: Environment, { yes, json }: ProjectOptions): Dialogue | null {
  const isScript = yes === true;
  if (!isScript && (json === true || !environment.err.terminal || environment.isUnattended?.() === true)) return null;
  const say: Dialogue['say'] = (...lines) => {
    if (json !== true) environment.err.write(lines.map((line) => `${printable(line)}\n`).join(''));
  };
  const ask: Dialogue['ask'] = async (prompt, read) => {
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const typed = await environment.ask(printable(prompt));
      if (typed === null) {
        say('');
        break;
      }
      const value = read(typed.trim());
      if (value !== undefined) return answered(value);
    }
    return stopped();
  };
  return {
    isScript,
    say,
    ask,
    async confirm(question, byDefault) {
      if (isScript) return answered(byDefault);
      const meanings = new Map(Object.entries({ '': byDefault, y: true, yes: true, n: false, no: false }));
      return ask(`${question} ${byDefault ? '[Y/n]' : '[y/N]'} `, (typed) => meanings.get(typed.toLowerCase()));
    },
    async choose(question, choices, { hasDefault } = { hasDefault: true }) {
      if (isScript) return answered(0);
      say(question, ...choices.map((choice, at) => `  ${at + 1}. ${choice}`));
      return ask(hasDefault ? 'Number [1]: ' : 'Number: ', (typed) => {
        const at = Number(typed || Number(hasDefault)) - 1;
        return choices[at] ? at : undefined;
      });
    },
    commandWith: (...words) => commandWith(environment, words),
  };
}

/** The command as it was typed, with these words added. */
export function commandWith(environment: Environment, words: readonly string[]): string {
  const typed = environment.argv.filter((word) => word !== NAMED_AFTER_FOLDER);
  return shellLine([...(sudoCaller(environment) === null ? [] : ['sudo']), 'idunn', ...typed, ...words]);
}
