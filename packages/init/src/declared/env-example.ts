import { variable } from './documents.ts';
import type { DeploymentFile } from './model.ts';

/** A variable with the comment lines directly above it. */
const ENTRY = /^((?:#.*\r?\n){0,8})(?:export )?([A-Za-z_]\w*) ?=(.*?)([ \t]#.*)?$/gm;

const saysRequired = (comment: string): boolean =>
  /\brequired\b/i.test(comment) && !/\b(?:optional|not|if|when|only|for|unless)\b/i.test(comment);

/** The values of an example are for a laptop, or placeholders. A web address at least shows what is meant. */
export const readEnvExample = (file: string, text: string): DeploymentFile => ({
  file,
  variables: [...text.matchAll(ENTRY)].map(([, above = '', name = '', value = '', beside = '']) => ({
    ...variable(name, null, saysRequired(above + beside)),
    written: /^["' ]*(https?:\/\/[^"'\s]*|localhost[:\d]*)/.exec(value)?.[1] ?? null,
  })),
});
