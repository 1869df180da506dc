import { relative } from 'node:path';
import type { FleetBackup, FleetRestore } from '@idunn/client';
import { bytes, dateTimeOf } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';

const head = (what: string, { fleet, takenAt }: FleetBackup, style: Style): string =>
  `${style.good(`${signsOf(style).yes} ${what}:`)} fleet ${style.bold(printable(fleet))} as of ${dateTimeOf(takenAt)}`;

export function renderFleetBackup(what: 'backed up' | 'intact', backup: FleetBackup, style: Style): string[] {
  return [
    head(what, backup, style),
    ...table([
      ['  file', `${printable(backup.file)} (${bytes(backup.bytes)})`],
      ['  holds', 'configuration, records, history, keys, stored secrets and certificates'],
      [
        '  lacks',
        'the services’ data (idunn backup SERVICE), releases, logs, and files elsewhere that the fleet names',
      ],
      ...backup.flaws.map((flaw) => [`  ${style.note('note')}`, printable(flaw)]),
    ]),
    'Whoever reads this file has the fleet’s keys and secrets. It is written with mode 0600 and is not encrypted.',
  ];
}

export const LACKS_LOGINS = [
  '  lacks',
  'the dashboard’s logins: each person needs a new link (idunn people link NAME)',
];

export function renderFleetRestore(restore: FleetRestore, style: Style): string[] {
  const { backup, directory, resumes, kept, replaced } = restore;
  return [
    head('restored', backup, style),
    ...table([
      ['  in', printable(directory)],
      ['  back', 'configuration, history, keys, stored secrets, certificates, freezes and holds'],
      LACKS_LOGINS,
      ...kept.map((file) => [`  ${style.note('kept')}`, `${printable(file)}, which differs from that of the backup`]),
      ...(replaced === null ? [] : [['  aside', `the records and keys that were here: ${printable(replaced)}`]]),
    ]),
    ...kept.slice(0, 1).map((file) => {
      const member = `state/configuration/${relative(directory, file)}`;
      return printable(`To see the backup’s version of a kept file: tar -xzOf ${backup.file} ${member}`);
    }),
    '',
    ...(resumes ? RESUMES : anew(restore, style)),
  ];
}

const RESUMES = [
  'The fleet’s releases are here, so its daemon goes on with what was live in the backup: idunn daemon --detach.',
  'A service with state that was deployed or restarted since keeps serving, under an incident, until idunn takeover.',
  'One without state may go back to the backup’s release. An incident then names the newer processes, which run on.',
  'If this machine is a copy of another, stop the services there first: each would write to its own data.',
];

function anew({ directory, targets }: FleetRestore, style: Style): string[] {
  return [
    'The releases and the services’ data are not in the backup, so no service starts by itself.',
    `${style.note('Stop the fleet on the old machine first')} (idunn fleet down, or switch it off).`,
    'The two know nothing of each other, and each would write to its own copy of the data.',
    `Then, with the fleet ${printable(directory)}:`,
    '',
    '  idunn setup, or idunn daemon --detach',
    ...targets.flatMap(({ target, machine, stateRoot, missing }) => [
      '',
      ...missing.map(
        ({ field, path }) => `  ${target} needs ${printable(path)} (${field}): make it, or change the binding`,
      ),
      ...(stateRoot === null ? [] : [`  idunn restore ${target} --from FILE, with a backup of its data`]),
      ...(machine === undefined ? [] : [`  idunn down ${target}, because it may still run on ${machine}`]),
      `  idunn up ${target}`,
    ]),
  ];
}
