import { expandWords } from '@idunn/kernel/dockerfile';
import { type CommandLine, withoutVariables } from '../guess/split-command.ts';
import { holds } from './shell-words.ts';

/** One command of a shell line, with its variables replaced. */
export interface RunCommand extends CommandLine {
  /** The command as it is written. */
  readonly text: string;
  /** The command needs no pipe, redirection or substitution, and no condition that only a shell can decide. */
  readonly isPlain: boolean;
  readonly mayFail: boolean;
}

const COMMAND = /(?:"(?:[^"\\]|\\.)*"|'[^']*'|\$\([^)]*\)|\\.|(?<!&)&(?!&)|[^;&\n])+/g;
const IGNORES_FAILURE = /\s*\|\|\s*(?:true|:)$/;

/**
 * Yields the commands of a shell line. A subshell appears as the pseudo-commands `(` and `)`. The caller may add to
 * `variables` between commands.
 */
export function* commandsOf(line: string, variables: ReadonlyMap<string, string>): Generator<RunCommand> {
  // For each open `if` or loop, whether its branch runs; `null` if that is unknown.
  const branches: (boolean | null)[] = [];
  for (const part of line.replaceAll('\\\n', ' ').match(COMMAND) ?? []) {
    const [, keyword, opens, rest = '', closes] =
      /^(?:(if|elif|then|else|fi|for|while|case|do|done|esac)(?:\s+|$))?(\()?((?:\$\(.*\)|.)*?)(\))?$/s.exec(
        part.trim(),
      ) ?? [];
    const text = rest.replace(IGNORES_FAILURE, '').trim();
    const words = expandWords(text, variables);
    const innermost = branches.at(-1) ?? null;
    if (/^(?:if|for|while|case)$/.test(keyword ?? ''))
      branches.push(/^\[+$/.test(words[0] ?? '') ? holds(words.slice(1, -1)) : null);
    else if (/^(?:fi|done|esac)$/.test(keyword ?? '')) branches.pop();
    else if (keyword === 'elif') branches.splice(-1, 1, null);
    else {
      if (keyword === 'else') branches.splice(-1, 1, innermost === null ? null : !innermost);
      const command = withoutVariables(words) ?? { argv: ['export', ...words], variables: [] };
      if (branches.includes(false) || text.startsWith('#')) continue;
      const isPlain =
        !branches.includes(null) && !/\$\(|`/.test(text) && !/[|<>&]/.test(text.replaceAll(/(["']).*?\1/g, ''));
      const parsed = { ...command, text, isPlain, mayFail: IGNORES_FAILURE.test(rest) };
      if (opens) yield { ...parsed, argv: ['('] };
      yield parsed;
      if (closes) yield { ...parsed, argv: [')'] };
    }
  }
}
