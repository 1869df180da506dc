// Finds the secret values of a compose file, which must appear in no recipe and no output.
import { isSetting } from '@idunn/schemas/variable-names';
import { variable } from '../declared/documents.ts';
import { type ComposeValue, settled } from './interpolate.ts';

export const HIDDEN = 'PASSWORD_LEFT_OUT';
const NAMES = '(?:pass(?:word)?|pwd|secret|token|key)';
const IN_WORD = new RegExp(`(?<=${NAMES}=|-${NAMES} |://[^\\s/:]*:(?=\\S+@))(?![-/$]|"\\$|true|false)[^\\s@&]+`, 'gi');

export const isSecretValue = (name: string, { text, isPrivate }: ComposeValue): boolean =>
  isPrivate ||
  (variable(name, text).isSecret && !(name.endsWith('_FILE') && text.startsWith('/'))) ||
  /(?:password|pwd|secret|token)\W{0,4}[=:]|:[^/]*@tcp\(/i.test(text) ||
  (/(?:^|_)(?:PASS(?:PHRASE)?|PWD?|PIN|KEY|SALT|AUTH|DSN|COOKIE|COMMUNITY)$/i.test(name) && !isSetting(name, text));

/** `null` for a value that a recipe cannot hold. */
export const publicValue = (name: string, value: ComposeValue): string | null =>
  isSecretValue(name, value) ? null : settled(value);

/** The words of a command, with `HIDDEN` for a password and `${NAME}` for a value from outside Git. */
export const publicWords = (words: readonly ComposeValue[] = []): readonly string[] =>
  words.map(({ shown }, at) =>
    new RegExp(`^-\\S*${NAMES} [^-/$]`, 'i').test(`${words[at - 1]?.text} ${shown}`)
      ? HIDDEN
      : shown.replaceAll(IN_WORD, HIDDEN),
  );

/** The words of a command, or an empty list if any word is secret or comes from outside Git. */
export const wholeCommand = (words: readonly ComposeValue[]): readonly string[] =>
  publicWords(words).every((word, at) => word === settled(words[at])) ? publicWords(words) : [];
