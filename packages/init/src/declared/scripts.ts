import type { Facts } from '../facts.ts';
import { scriptOf } from '../guess/manifest.ts';
import { migrates } from './files.ts';
import type { Stated } from './model.ts';

/** Usual names of a migration script. Those that are clearly for production come first. */
const NAMES = ['migrate:deploy', 'migrate:prod', 'migrate:latest', 'migrate:up', 'migration:run', 'migrate'];

/** The script of package.json that migrates the database, unless the start runs one itself. */
export function migrationScript(facts: Facts): Stated<string> | null {
  if (['prestart', 'start'].some((name) => migrates(scriptOf(facts, name) ?? ''))) return null;
  const name = NAMES.flatMap((one) => [`db:${one}`, one]).find((one) => {
    const script = scriptOf(facts, one);
    // Skip a script that builds first, or needs an env file or Docker. A sealed release cannot be built again, and the
    // env file is not in Git.
    if (scriptOf(facts, `pre${one}`)?.includes('build')) return false;
    return script !== null && migrates(`migrate ${script}`) && !/\bdotenv |--env-file[= ]|\bdocker\b/.test(script);
  });
  return name === undefined ? null : { value: `npm run ${name}`, where: 'package.json' };
}
