import { systemctl } from '../system/unit.ts';
import {
  environmentFile,
  NOTHING_MADE,
  OWN_ACCOUNTS,
  PORTS,
  type SetupAccount,
  type SetupAction,
  type SetupChange,
  type SetupFacts,
  type SetupPlan,
  type SetupRecord,
  writeRecord,
} from './model.ts';
import { isForeign } from './plan.ts';

/** Undoes what the record lists. Anything that services or their state still need is kept, and stays in the record. */
export function planRemoval(facts: SetupFacts): SetupPlan {
  // If the unit belongs to another fleet with the same id, so does the record, and nothing is removed.
  if (isForeign(facts)) return { changes: [], kept: [] };
  const { fleet, daemon, state, user, record } = facts;
  const endsFleet = facts.written !== null && daemon?.idle === true && daemon.pid === state?.pid;
  const running = facts.scopeActive && !endsFleet;
  const changes: SetupChange[] = [];
  const kept: { what: string; because: string }[] = [];
  const add = (what: string, ...actions: SetupAction[]): void => void changes.push({ what, actions });
  if (endsFleet) add('end the daemon and its helpers, since no service runs', { kind: 'end-fleet' });
  changes.push(...removeUnit(facts));
  if (running) {
    kept.push({ what: 'running services', because: 'idunn daemon --detach watches them, idunn fleet down ends them' });
  }
  if (fleet.text === null) {
    kept.push({ what: 'the fleet’s files and every state', because: 'only idunn fleet remove deletes records' });
  }
  if (record === null) return { changes, kept };

  const environment = environmentFile(fleet.directory);
  if (record.environment && facts.paths.has(environment)) {
    add('delete the daemon’s environment', { kind: 'delete', path: environment });
  }

  const accounts = record.accounts.filter(({ name }) => facts.accounts.has(name));
  const reasonsToKeep = new Map(accounts.map((account) => [account.name, whyKeepAccount(account, facts, running)]));
  // Delete an alternate user before the user whose group it shares.
  for (const { name } of accounts.toReversed()) {
    const because = reasonsToKeep.get(name) ?? null;
    if (because === null) add(`delete the user ${name}`, { kind: 'run', argv: ['userdel', name] });
    else kept.push({ what: `the user ${name}`, because });
  }

  const whyStillNeeded = running ? 'services still run' : facts.otherFleets ? 'another fleet is set up' : null;
  const [ports, linger] = [record.lowestPortBefore, record.linger && facts.lingers];
  if (ports !== null && whyStillNeeded !== null) kept.push({ what: PORTS.file, because: whyStillNeeded });
  else if (ports !== null) {
    add(
      `let only root listen on ports below ${ports}`,
      { kind: 'run', root: true, argv: ['rm', '--force', PORTS.file] },
      { kind: 'run', root: true, argv: ['sysctl', '--write', `${PORTS.key}=${ports}`] },
    );
  }
  if (linger && whyStillNeeded !== null) kept.push({ what: `linger of ${user.name}`, because: whyStillNeeded });
  else if (linger) {
    const argv = ['loginctl', '--no-ask-password', 'disable-linger', user.name] as const;
    add(`end the units of ${user.name} at log-out`, { kind: 'run', root: true, argv });
  }

  const remaining: SetupRecord = {
    ...NOTHING_MADE,
    accounts: accounts.filter(({ name }) => reasonsToKeep.get(name) !== null),
    ...(whyStillNeeded === null ? {} : { linger, lowestPortBefore: ports }),
  };
  if (JSON.stringify(remaining) === JSON.stringify(NOTHING_MADE)) {
    add('delete the record of the setup', { kind: 'delete', path: facts.recordFile });
  } else if (JSON.stringify(remaining) !== JSON.stringify(record)) {
    add('record what stays, for the next setup --remove', writeRecord(facts.recordFile, remaining));
  }
  return { changes, kept };
}

/** The unit's file is deleted after it is stopped and disabled, so that an interrupted removal finds it again. */
export function removeUnit({ unit, written, state }: Pick<SetupFacts, 'unit' | 'written' | 'state'>): SetupChange[] {
  const reload = { kind: 'run', argv: systemctl(unit, 'daemon-reload') } as const;
  if (written === null) {
    return state?.stale === true ? [{ what: `have systemd forget ${unit.name}`, actions: [reload] }] : [];
  }
  const file = { kind: 'delete', path: unit.file } as const;
  const actions: SetupAction[] =
    state === null
      ? [{ kind: 'delete', path: unit.file.replace(/[^/]+$/, 'default.target.wants/$&') }, file]
      : [{ kind: 'unit', verb: 'stop' }, { kind: 'run', argv: systemctl(unit, 'disable', unit.name) }, file, reload];
  return [{ what: `stop the daemon, and delete the unit ${unit.name}`, actions }];
}

/** Why an account must be kept. The next new account would get a deleted account's uid, and with it the files. */
function whyKeepAccount({ name, state }: SetupAccount, facts: SetupFacts, running: boolean): string | null {
  const bound = facts.bindings.find(({ users }) => users.includes(name));
  if (bound !== undefined) return `the binding of ${bound.target} names it`;
  if (state !== null && facts.paths.has(state)) return `it has files in ${state}`;
  if (running) return 'services still run';
  if (!OWN_ACCOUNTS.includes(name)) return null;
  if (facts.otherFleets) return 'another fleet is set up';
  return facts.bindings.length === 0 ? null : 'the fleet has services';
}
