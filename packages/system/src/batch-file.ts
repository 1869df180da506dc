import { win32 } from 'node:path';
import { windowsDirectory } from '@idunn/kernel';

export interface WindowsCommand {
  readonly program: string;
  readonly words: readonly string[];
  readonly windowsVerbatimArguments: boolean;
}

/** cmd.exe interprets these even inside quotes, and no escape works for every batch file. */
const UNQUOTABLE = /["%\r\n]/;

/**
 * The Windows command for a program and its arguments. A batch file runs through cmd.exe, which parses one line of
 * text, so each argument is quoted. An argument that cannot be quoted is an error.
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
