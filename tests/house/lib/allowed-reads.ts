import type { AllowedReads } from './message-reads.ts';

/** These lines look for the words of another program, which a message may quote. */
export const OF_OTHER_PROGRAMS: AllowedReads = {
  cli: ["'hang up'"],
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
  ],
  host: ['NO_RULE', 'note?.toString()'],
  kernel: ['A FileHandle object', 'NO_ROOM', "'locked'", 'OF_THE_PAGES', 'OF_A_RECORD', 'OF_A_BROKEN_TEXT'],
  ladder: ['not an error', 'MISFIT', 'received undefined', 'UNKNOWN_SETTING'],
  release: ['ENOSPC'],
  stores: [
    'OVERLAY_TROUBLE',
    'NEW|OLD',
    'NO_TLS',
    'unsupported version',
    'SCHEMA public',
    'does not exist',
    'No space left',
    'violates foreign key',
  ],
};

/** These lines look for an id, a path, a command or markup in a message, whatever the words around it. */
export const OF_VALUES: AllowedReads = {
  authority: ['includes(migration.backup', 'includes(full)'],
  cli: ['includes(restore)', "includes('idunn ')", 'includes(probe.said)'],
  client: ['const quoted ='],
  daemon: ['includes(transaction)', 'includes(failure.transaction)'],
  init: ['includes(line)', 'py|go|java'],
  install: ['MARKS.goingBack'],
  web: ['matchAll(NAMED)', "? 'sentence'", '_replaced', '/^idunn ', "includes('“')"],
};

/** These lines still depend on Idunn's wording. Each only chooses a hint or a link to show. Add none. */
export const OF_HINTS: AllowedReads = {
  client: ['(?:the|its) binding'],
  daemon: ['const named = detail.match'],
  install: ['settled.some'],
  system: ["includes('memory')"],
  web: ['GENERAL.test', 'idunn doctor|region'],
};
