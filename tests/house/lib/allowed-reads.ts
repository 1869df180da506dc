import type { AllowedReads } from './message-reads.ts';

/** These lines look for the words of another program, which a message may quote. */
export const OF_OTHER_PROGRAMS: AllowedReads = {
  cli: ["'hang up'", 'too many arguments'],
  config: ['/^Cron'],
  daemon: ['no identity matched'],
  drivers: [
    '/overlap/i',
    'already in progress',
    'STAMP.exec',
    'not found|no such file',
    'node affinity/selector',
    'exceeded quota',
    'TOO_NEW',
    'TOO_OLD',
    'ENOENT',
    'acme: error:',
    'error presenting token',
    'unrecognized DNS provider',
    'could not resolve',
    'domains had a problem',
    'if the root CA',
    'unknown media type',
    'Could not (?:find',
    'could not read Username',
    'env file (',
    'ready to accept',
    'CLD_EXITED',
  ],
  host: ['NO_RULE', 'note?.toString()'],
  init: ['no such table'],
  kernel: [
    'A FileHandle object',
    'NO_ROOM',
    "'locked'",
    'OF_THE_PAGES',
    'OF_A_RECORD',
    'OF_A_BROKEN_TEXT',
    '/at position',
    'UNEXPECTED_TOKEN',
  ],
  ladder: ['not an error', 'SCHEMA_MISMATCH', 'manager: /', 'exec(statusBody', 'received undefined', 'UNKNOWN_SETTING'],
  release: ['ENOSPC'],
  stores: [
    'OVERLAY_TROUBLE',
    'NEW|OLD',
    'NO_TLS',
    'the SUPER',
    'unsupported version',
    'does not exist',
    'No space left',
    'violates foreign key',
  ],
  system: ['KILLED.test'],
};

/** These lines look for an id, a path, a command or markup in a message, whatever the words around it. */
export const OF_VALUES: AllowedReads = {
  authority: ['includes(migration.backup', 'includes(full)', "replaceAll('SERVICE'"],
  cli: ['includes(restore)', "includes('idunn ')", 'includes(probe.said)', 'replaceAll(/login', 'idunn init --fleet'],
  client: ['const quoted =', "includes('idunn edit')"],
  daemon: ['includes(transaction)', 'includes(failure.transaction)'],
  drivers: ['replace(DATABASE_REMEDY'],
  host: ["replace('fleet.toml'"],
  init: ['includes(line)', 'py|go|java'],
  install: ['MARKS.goingBack'],
  replication: ['/proc'],
  stores: ['/proc'],
  web: ['matchAll(NAMED)', "? 'sentence'", '_replaced', '/^idunn '],
};

/** These lines shorten or rephrase a message that they pass on. If its words change, it passes unchanged. */
export const OF_REPHRASING: AllowedReads = {
  agent: ['beside this origin', '/^The binding'],
  client: ['$1 the rollout', 'In $1, ran', 'its last lines:', 'a copy of the state', 'under epoch'],
  daemon: [
    '--health names',
    'add --replace',
    '/^Give the command',
    '/^Run init once',
    'idunn try again',
    'idunn init again',
  ],
  drivers: ['/^The rehearsal of', 'to protect the running', 'The time is up', "'It is'", 'Its last lines:'],
  release: ['/^Step ', '/^Input/'],
  stores: ['/^PostgreSQL at'],
  web: ['Its last lines:', ', in quotes'],
};
