import type { BoundNeeds } from '@idunn/client';
import { uniqueUser, useradd } from '@idunn/init';
import { OWN_ACCOUNTS, type SetupAccount, type SetupChange, type SetupRecord } from './model.ts';

export interface WantedAccount extends SetupAccount {
  readonly purpose: string;
  /** An existing group. `null` creates a group with the user's name. */
  readonly group: string | null;
}

/** The names that every `useradd` accepts. */
export const ACCOUNT_NAME = /^[a-z_][a-z0-9_-]{0,31}$/;

export const accountsOf = ({ target, users, group, stateRoot }: BoundNeeds): WantedAccount[] =>
  users
    .map((name, index) => ({
      name,
      purpose: `runs ${target}`,
      group: group ?? (index === 0 ? null : (users[0] ?? null)),
      state: stateRoot,
    }))
    .filter(({ name }) => ACCOUNT_NAME.test(name));

/** Every account that a root daemon with these bindings needs, each once. */
export function wantedAccounts(bindings: readonly BoundNeeds[]): WantedAccount[] {
  const purposes = ['reads repositories', 'runs build steps'];
  const idunnAccounts = OWN_ACCOUNTS.map((name, index) => ({
    name,
    purpose: purposes[index] ?? '',
    group: null,
    state: null,
  }));
  const accounts = [...idunnAccounts, ...bindings.flatMap(accountsOf)];
  return accounts.filter(({ name }, index) => accounts.findIndex((other) => other.name === name) === index);
}

export function createAccount({ name, purpose, group }: WantedAccount): SetupChange {
  const argv = useradd(name, group);
  return { what: `create the user ${name}, which ${purpose}`, actions: [{ kind: 'run', argv }] };
}

export function withAccounts(record: SetupRecord, accounts: readonly SetupAccount[]): SetupRecord {
  const added = accounts.filter(({ name }) => !record.accounts.some((known) => known.name === name));
  return { ...record, accounts: [...record.accounts, ...added.map(({ name, state }) => ({ name, state }))] };
}

/** Names for a new target's user and its alternate, in the order of preference. The second pair fits any target. */
export function namesFor(fleet: string, target: string): (readonly [string, string])[] {
  return [`idunn-${target}`, uniqueUser(fleet, target)]
    .filter((name) => ACCOUNT_NAME.test(`${name}-2`) && !OWN_ACCOUNTS.includes(name))
    .map((name) => [name, `${name}-2`] as const);
}
