import type { Facts } from '../facts.ts';
import { procfileEntry } from '../guess/procfile.ts';
import type { Declared } from './model.ts';

/** What the app's deployment files declare for a server, merged. For a build by its stack. */
export function declaredOf(facts: Facts): Declared {
  const entry = (name: string) => {
    const found = procfileEntry(facts, name);
    return found && { value: found.command, where: 'Procfile' };
  };
  return {
    start: entry('web'),
    releaseCommand: entry('release'),
    processes: [],
    port: null,
    healthPath: null,
    volumes: [],
    variables: [],
    servers: [],
    doubts: [],
  };
}
