import { type Answer, answered, boundNeeds, fleetIdIn } from '@idunn/client';
import {
  accountsOf,
  applyChanges,
  createAccount,
  existingAccounts,
  NOTHING_MADE,
  namesFor,
  readRecord,
  recordFileOf,
  type SetupContext,
  withAccounts,
  writeRecord,
} from '@idunn/install/setup';
import { installedUnit, unitOf } from '@idunn/install/system';
import { holdLock, type LockAttempt } from '@idunn/kernel';
import { openContext } from '../context.ts';
import type { Environment } from '../edge/environment.ts';

const USERS_LOCK = '/run/idunn-users.lock';
const LOCK_ATTEMPTS = 1_000;
const RETRY_MS = 100;

/** The fleet that a command concerns, if `idunn setup` has set it up. */
export async function setUpFleet(environment: Environment, options: { fleet?: string }): Promise<SetupContext | null> {
  const opened = await openContext(environment, options);
  const unit = opened.ok ? await installedUnit(environment, opened.value.located.directory) : null;
  return opened.ok && unit !== null ? { ...opened.value, unit } : null;
}

/** Chooses unused user names for a new target of a root daemon. A target whose builds overlap gets two. */
export async function chooseUsers(directory: string, target: string, overlaps: boolean): Promise<readonly string[]> {
  const pairs = namesFor(directory, target);
  const boundUsers = (await boundNeeds(directory)).flatMap(({ users }) => users);
  const taken = new Set([...boundUsers, ...(await existingAccounts(pairs.flat()))]);
  const pair = pairs.find((names) => !names.some((name) => taken.has(name))) ?? pairs.at(-1) ?? [];
  return pair.slice(0, overlaps ? 2 : 1);
}

/** Creates the missing users of one binding, and records them for `idunn setup --remove`. */
export async function createUsers(
  environment: Environment,
  directory: string,
  target: string,
): Promise<Answer<unknown>> {
  const wanted = (await boundNeeds(directory)).filter((needs) => needs.target === target).flatMap(accountsOf);
  if (wanted.length === 0) return answered('none');
  const existing = await existingAccounts(wanted.map(({ name }) => name));
  const missing = wanted.filter(({ name }) => !existing.has(name));

  const opened = await openContext(environment, { fleet: directory });
  if (!opened.ok) return opened;
  const id = (await fleetIdIn(directory)) ?? '';
  const context = { ...opened.value, unit: unitOf(environment, id) };
  const file = recordFileOf(environment, id);

  // Without the lock, two concurrent runs of `init` would each write the record without the other's users.
  const lock = await lockUsers(environment);
  try {
    const record = await readRecord(file);
    if (!record.ok) return record;
    const actions = [writeRecord(file, withAccounts(record.value ?? NOTHING_MADE, missing))];
    return await applyChanges(context, [{ what: 'record the users', actions }, ...missing.map(createAccount)]);
  } finally {
    if (lock.kind === 'held') lock.release();
  }
}

async function lockUsers(environment: Environment): Promise<LockAttempt> {
  for (let attempt = 1; ; attempt += 1) {
    const lock = holdLock(USERS_LOCK);
    if (lock.kind !== 'elsewhere' || attempt === LOCK_ATTEMPTS) return lock;
    await new Promise<void>((resolve) => void environment.after(RETRY_MS, resolve));
  }
}
