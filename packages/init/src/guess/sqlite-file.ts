import { posix } from 'node:path';
import type { FrameworkSettings } from '../frameworks/framework.ts';
import { declaredFact } from '../model.ts';

/** How an ORM's configuration names its database: by a variable, by a literal, or by a variable with a default. */
interface Named {
  readonly variable: string | undefined;
  readonly literal: string | undefined;
  /** The prefix that the variable's value needs before the path. */
  readonly prefix: string;
  readonly where: string;
}

/** The store for that database, and how the program finds it. `null` if the database is not a file of the app. */
export function sqliteFile({ variable, literal, prefix, where }: Named): FrameworkSettings | null {
  const path = posix.normalize((literal ?? 'app.db').replace(/^file:/, ''));
  const store = { id: 'database', kind: 'sqlite', path: path.includes(':') ? 'app.db' : posix.basename(path) } as const;
  const guesses = [declaredFact(`its database is one SQLite file, ${store.path}`, `${where} says so`)];
  if (variable !== undefined) {
    return {
      stores: [store],
      variables: [{ name: variable, value: `${prefix}{state-path:database}`, why: `read in ${where}` }],
      // A build imports the code that opens the database.
      buildVariables: { [variable]: `${prefix}:memory:` },
      guesses,
    };
  }
  return literal === undefined || /^\/|^\.\.|:/.test(path) ? null : { stores: [{ ...store, mount: path }], guesses };
}
