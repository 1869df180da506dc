import { messageOf } from '@idunn/kernel';

export const TRUST_CREATORS =
  'With its binary log on, the server lets only administrators create triggers and functions. As one, run ' +
  'SET PERSIST log_bin_trust_function_creators = 1, or set that in the server’s configuration.';

const KNOWN: readonly (readonly [RegExp, string])[] = [
  [/log_bin_trust_function_creators/, TRUST_CREATORS],
  [
    /need \(at least one of\) the SUPER/,
    'The service’s login owns only its database. Leave DEFINER and SET GLOBAL out.',
  ],
  [/Unknown collation/, 'MySQL and MariaDB have different collations. Use the server that the data was made for.'],
  [
    /\.(?:database-copies|pg)\/.*(?:errno:? 13|Permission denied)/,
    'AppArmor may keep mysqld out of that directory, as on Ubuntu. Add the line "/**/.{database-copies,pg}/** rwk," ' +
      'to /etc/apparmor.d/local/usr.sbin.mysqld, and run sudo apparmor_parser -r /etc/apparmor.d/usr.sbin.mysqld.',
  ],
  [
    /command denied .*, in the view /,
    'That view names another database, such as the old one. Take that name out of it.',
  ],
  [/max_allowed_packet/, 'Raise max_allowed_packet on the server.'],
];

/** The remedy for the output of a migration or a load that shows a known fault, or `null`. */
export const remedyFor = (output: string): string | null => KNOWN.find(([sign]) => sign.test(output))?.[1] ?? null;

/** A dump ends inside a statement, or lacks the end that its beginning announces. */
export class DumpCutOff extends Error {
  constructor() {
    super('it is cut off');
  }
}

const DUMP_AGAIN =
  'Dump the database again, and check that the command succeeds. If you shortened the file on purpose, end it with ' +
  'the line "-- Dump completed".';

/** The remedy for an error that a load has thrown, or `null`. */
export const remedyForError = (error: unknown): string | null =>
  error instanceof DumpCutOff ? DUMP_AGAIN : remedyFor(messageOf(error));
