import { variable } from './documents.ts';
import type { DeploymentFile } from './model.ts';

/** A variable with the comment lines directly above it. */
const ENTRY = /^((?:#.*\r?\n){0,8})(?:export )?([A-Za-z_]\w*) ?=.*?([ \t]#.*)?$/gm;

/** Only the names count: the values of an example are for a laptop, or placeholders. */
export const readEnvExample = (file: string, text: string): DeploymentFile => ({
  file,
  variables: [...text.matchAll(ENTRY)].map(([, above = '', name = '', beside = '']) =>
    variable(
      name,
      null,
      /\brequired\b/i.test(above + beside) && !/\b(?:optional|not|if|when|only|for|unless)\b/i.test(above + beside),
    ),
  ),
});
