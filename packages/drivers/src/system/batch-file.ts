import { win32 } from 'node:path';
import { windowsDirectory } from '@idunn/kernel';

export interface WindowsCommand {
  readonly program: string;
  readonly words: readonly string[];
  readonly windowsVerbatimArguments: boolean;
}

/** Within quotes cmd.exe still acts on these, and no escape holds through every batch file. */
const UNQUOTABLE = /["%\r\n]/;

/**
 * How Windows starts a program with these words. Only cmd.exe runs a batch file, and it reads one line of text: each
 * word is quoted so that it stays one word, and a word that cannot be is a fault.
 */
export function windowsCommand(program: string, words: readonly string[]): WindowsCommand | { readonly fault: string } {
  if (!/^[a-z]:\\.*\.(?:cmd|bat)$/i.test(program)) return { program, words, windowsVerbatimArguments: false };
  const unquotable = [program, ...words].find((word) => UNQUOTABLE.test(word));
  if (unquotable !== undefined) {
    return { fault: `a batch file cannot be given ${JSON.stringify(unquotable)}, which has ", % or a line break` };
  }
  const quoted = (word: string): string => (/^[\w.:/@+-]+$/.test(word) ? word : `"${word.replace(/\\+$/, '$&$&')}"`);
  return {
    program: win32.join(windowsDirectory(), 'System32', 'cmd.exe'),
    words: ['/d', '/s', '/v:off', '/c', `"${[program, ...words].map(quoted).join(' ')}"`],
    windowsVerbatimArguments: true,
  };
}
