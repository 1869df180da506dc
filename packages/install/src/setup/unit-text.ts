import { FLEET_ENDED_STATUS } from '@idunn/client';
import { digestJson, unitRestrictions } from '@idunn/kernel';
import { fleetLine } from '../system/unit.ts';
import { environmentFile, type SetupFacts } from './model.ts';

/** The variable that shows which unit text a running daemon was started from. */
export const STAMP = 'IDUNN_UNIT_STAMP';

type UnitFacts = Pick<SetupFacts, 'fleet' | 'command' | 'unit' | 'stateDirectory'>;

export const stampOf = (facts: UnitFacts): string => digestJson(serviceLines(facts)).slice(-12);

export function unitText(facts: UnitFacts): string {
  const { fleet, unit } = facts;
  const system = unit.manager === 'system';
  return [
    `# Written by idunn setup. Make your own changes with: systemctl ${system ? '' : '--user '}edit ${unit.name}`,
    '[Unit]',
    `Description=Idunn, fleet ${fleet.id}`,
    fleetLine(fleet.directory),
    ...(system ? ['Wants=network-online.target', 'After=network-online.target remote-fs.target'] : []),
    // If its disk were not mounted yet, the daemon would create new records and restart nothing.
    ...(system ? [`RequiresMountsFor=${quoted(facts.stateDirectory)}`] : []),
    'StartLimitIntervalSec=0',
    '',
    '[Service]',
    `Environment=${STAMP}=${stampOf(facts)}`,
    ...serviceLines(facts),
    '',
    '[Install]',
    `WantedBy=${system ? 'multi-user' : 'default'}.target`,
    '',
  ].join('\n');
}

function serviceLines({ fleet, command, unit }: UnitFacts): string[] {
  const system = unit.manager === 'system';
  return [
    `ExecStart=${quoted(command)} --fleet ${quoted(fleet.directory).replaceAll('$', '$$$$')} daemon --systemd`,
    `EnvironmentFile=-${literal(environmentFile(fleet.directory))}`,
    'SyslogIdentifier=idunn',
    'Type=notify',
    // The daemon's child notifies systemd, and only a root child may do so on its parent's behalf.
    `NotifyAccess=${system ? 'main' : 'all'}`,
    'TimeoutStartSec=10min',
    'Restart=always',
    'RestartSec=1',
    '# The exit status after idunn fleet down.',
    `SuccessExitStatus=${FLEET_ENDED_STATUS}`,
    `RestartPreventExitStatus=${FLEET_ENDED_STATUS}`,
    '# Services and the router outlive the daemon.',
    'KillMode=process',
    'Delegate=yes',
    'TasksMax=infinity',
    ...unitRestrictions(unit.manager),
  ];
}

/** systemd reads `%` as a specifier. */
const literal = (text: string): string => text.replaceAll('%', '%%');

const quoted = (word: string): string => `"${literal(word)}"`;

/** systemd refuses a program path with one of these characters, and treats an environment file's path as a pattern. */
export const fitsUnit = (path: string): boolean => !/[\p{Cc}"'\\*?[]/u.test(path);

export const environmentText = (variables: Readonly<Record<string, string>>, program = 'daemon'): string =>
  [
    `# The environment of the ${program} under systemd. A change takes effect at its next start.`,
    ...Object.entries(variables).map(([name, value]) => `${name}="${value.replaceAll(/["\\$`]/g, '\\$&')}"`),
    '',
  ].join('\n');
