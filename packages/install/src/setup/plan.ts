import { type Answer, answered, declined } from '@idunn/client';
import { APT_INSTALL } from '../system/apt.ts';
import { fleetLine, systemctl } from '../system/unit.ts';
import { createAccount, wantedAccounts, withAccounts } from './accounts.ts';
import {
  environmentFile,
  NOTHING_MADE,
  PORTS,
  type SetupChange,
  type SetupFacts,
  type SetupPlan,
  type SetupRecord,
  writeRecord,
} from './model.ts';
import { environmentText, fitsUnit, stampOf, unitText } from './unit-text.ts';

/**
 * Plans only what is missing. The plan is empty after a finished setup, and holds the remainder after an interrupted
 * one.
 */
export function planSetup(facts: SetupFacts, allowPort: number | null): Answer<SetupPlan> {
  const obstacle = obstacleIn(facts);
  if (obstacle !== null) return obstacle;
  const { unit, fleet, user } = facts;
  const before = facts.record ?? NOTHING_MADE;
  const system = unit.manager === 'system';
  const accounts = system ? wantedAccounts(facts.bindings).filter(({ name }) => !facts.accounts.has(name)) : [];
  const port = forbiddenPort(facts, allowPort);
  const needsLinger = !system && !facts.lingers;
  const needsEnvironmentFile = !facts.paths.has(environmentFile(fleet.directory));
  const record: SetupRecord = {
    ...withAccounts(before, accounts),
    environment: before.environment || needsEnvironmentFile,
    linger: before.linger || needsLinger,
    lowestPortBefore: before.lowestPortBefore ?? (port === null ? null : facts.lowestPort.now),
  };

  const changes: SetupChange[] = [
    ...(fleet.text === null ? [] : [createFleet(fleet.directory, fleet.id, fleet.text)]),
    ...(JSON.stringify(record) === JSON.stringify(before)
      ? []
      : [{ what: 'record what is made, for setup --remove', actions: [writeRecord(facts.recordFile, record)] }]),
    ...accounts.map(createAccount),
    ...(port === null ? [] : [allowPorts(Math.min(port, facts.lowestPort.atBoot), facts.lowestPort.now)]),
    ...(needsLinger ? [enableLinger(user.name)] : []),
    ...(needsEnvironmentFile ? [writeEnvironment(facts)] : []),
    ...unitChanges(facts),
    ...daemonChanges(facts),
    // This comes last, so that a server without its mirror still gets a daemon.
    ...(system && facts.bubblewrapFrom ? [installBubblewrap(facts.bubblewrapFrom)] : []),
  ];
  return answered({ changes, kept: [] });
}

/** Whether the unit's file was not written by setup, or belongs to another fleet with the same id. */
export const isForeign = ({ written, fleet }: SetupFacts): boolean =>
  written !== null && !written.split('\n').includes(fleetLine(fleet.directory));

function obstacleIn(facts: SetupFacts): Answer<never> | null {
  const { unit, fleet, daemon, command } = facts;
  const conflict = (reason: string, remedy: string): Answer<never> => declined('setup-conflict', reason, remedy);
  if (isForeign(facts)) {
    return conflict(
      `${unit.file} exists, and idunn setup did not write it for ${fleet.directory}`,
      'If another fleet has the same id, run idunn setup --remove for it. Otherwise move the file away.',
    );
  }
  if (daemon !== null && daemon.keptBy !== null) {
    return conflict(
      `the unit ${daemon.keptBy} runs the daemon, pid ${daemon.pid}`,
      `Disable and stop ${daemon.keptBy}, and run idunn setup again. Without KillMode=process its services may end.`,
    );
  }
  const unfit = [fleet.directory, command, facts.stateDirectory].find((path) => !fitsUnit(path));
  if (unfit === undefined) return null;
  return conflict(
    `a unit cannot name ${JSON.stringify(unfit)}`,
    'Move the fleet to a path without quotes, backslashes, control characters, *, ? and [.',
  );
}

/** The lowest port of the routes, if this user may not listen on it now or after a boot. */
export function forbiddenPort({ unit, bindings, lowestPort }: SetupFacts, extraPort: number | null): number | null {
  const lowest = Math.min(extraPort ?? Infinity, ...bindings.flatMap(({ ports }) => ports));
  return unit.manager === 'user' && lowest < Math.max(lowestPort.now, lowestPort.atBoot) ? lowest : null;
}

const installBubblewrap = (manager: 'apt-get' | 'dnf'): SetupChange => ({
  what: 'install bubblewrap, the sandbox of builds and rehearsals',
  actions: [
    manager === 'dnf'
      ? { kind: 'run', argv: ['dnf', 'install', '-q', '-y', 'bubblewrap'] }
      : { kind: 'run', argv: ['sh', '-c', `packages=bubblewrap; ${APT_INSTALL}`] },
  ],
});

const createFleet = (directory: string, id: string, text: string): SetupChange => ({
  what: `create the fleet ${id}`,
  actions: [
    { kind: 'directory', path: `${directory}/bindings` },
    { kind: 'write', path: `${directory}/fleet.toml`, text, mode: '0644' },
  ],
});

/**
 * Uses sysctl instead of a capability. Every service would inherit a capability, bubblewrap refuses to run with one,
 * and a user unit cannot have one.
 */
const allowPorts = (port: number, now: number): SetupChange => ({
  what: `let every user of this machine listen on ports from ${port}`,
  actions: [
    { kind: 'run', root: true, argv: ['tee', PORTS.file], input: `${PORTS.key}=${port}\n` },
    { kind: 'run', root: true, argv: ['sysctl', '--write', `${PORTS.key}=${Math.min(port, now)}`] },
  ],
});

const enableLinger = (user: string): SetupChange => ({
  what: `start the units of ${user} at boot, and keep them after a log-out`,
  actions: [{ kind: 'run', root: true, argv: ['loginctl', '--no-ask-password', 'enable-linger', user] }],
});

const writeEnvironment = ({ fleet, variables }: SetupFacts): SetupChange => ({
  what: 'give the daemon the PATH and network settings of this shell',
  actions: [{ kind: 'write', path: environmentFile(fleet.directory), text: environmentText(variables), mode: '0600' }],
});

function unitChanges(facts: SetupFacts): SetupChange[] {
  const { unit, state, written, command } = facts;
  const text = unitText(facts);
  const changes: SetupChange[] = [];
  const add = (what: string, ...actions: SetupChange['actions']): void => void changes.push({ what, actions });
  if (!facts.paths.has(command)) add(`keep this version of Idunn as ${command}`, { kind: 'keep-version' });
  if (state === null) add(`wait for the systemd of ${facts.user.name}`, { kind: 'await-manager' });
  const reload = { kind: 'run', argv: systemctl(unit, 'daemon-reload') } as const;
  if (written !== text) {
    const verb = written === null ? 'write' : 'rewrite';
    add(`${verb} the unit ${unit.name}`, { kind: 'write', path: unit.file, text, mode: '0644' }, reload);
  } else if (state?.stale === true) add(`have systemd read ${unit.name} again`, reload);
  if (state?.enabled !== true)
    add('start the daemon at boot', { kind: 'run', argv: systemctl(unit, 'enable', unit.name) });
  return changes;
}

function daemonChanges(facts: SetupFacts): SetupChange[] {
  const { daemon, state, directories } = facts;
  const start = { kind: 'unit', verb: 'start' } as const;
  if (daemon !== null && daemon.pid !== state?.pid) {
    const what = `replace the daemon, pid ${daemon.pid}, by one under systemd; services keep running`;
    // Use restart, because a start in progress may be failing on the old daemon's lock.
    return [
      {
        what,
        actions: [
          { kind: 'end-daemon', pid: daemon.pid },
          { kind: 'unit', verb: 'restart' },
        ],
      },
    ];
  }
  if (state?.active !== 'active') {
    const missing = directories.filter((path) => !facts.paths.has(path));
    const creates = missing.length === 0 ? '' : `, which creates ${missing.join(', ')}`;
    return [{ what: `start the daemon${creates}`, actions: [start] }];
  }
  if (daemon !== null && state.stamp === stampOf(facts)) return [];
  const why = daemon === null ? ', which does not answer' : ' under the new unit';
  return [{ what: `restart the daemon${why}; services keep running`, actions: [{ kind: 'unit', verb: 'restart' }] }];
}
