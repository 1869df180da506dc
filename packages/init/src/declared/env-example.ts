import { variable } from './documents.ts';
import type { DeploymentFile } from './model.ts';

/** A variable with the comment lines directly above it. */
const ENTRY = /^((?:#.*\r?\n){0,8})(?:export )?([A-Za-z_]\w*) ?=(.*?)([ \t]#.*)?$/gm;

const saysRequired = (comment: string): boolean =>
  /\brequired\b/i.test(comment) && !/\b(?:optional|not|if|when|only|for|unless)\b/i.test(comment);

/**
 * Reads the variables of an example env file. Its values are placeholders or for development, so they are not used.
 * Only a web address is noted, because it shows what the variable means.
 */
export const readEnvExample = (file: string, text: string): DeploymentFile => ({
  file,
  variables: [...text.matchAll(ENTRY)].map(([, above = '', name = '', value = '', beside = '']) => ({
    ...variable(name, null, saysRequired(above + beside)),
    written: /^["' ]*(https?:\/\/[^"'\s]*|localhost[:\d]*)/.exec(value)?.[1] ?? null,
  })),
});
