// The people, their accounts at the provider, and the provider's settings, as `PeopleStore` has read them under its
// lock.

import { digestJson, type Mutation } from '@idunn/kernel';
import { ACCOUNT_KIND, type AccountRecord, type PersonRecord, type ProviderRecord } from './record.ts';

export interface PeopleRecords {
  readonly people: readonly PersonRecord[];
  readonly accounts: readonly AccountRecord[];
  readonly provider: ProviderRecord | null;
}

export const isSameName = (one: string, other: string): boolean => one.toLowerCase() === other.toLowerCase();

export const hasSameAccess = (...[one, other]: readonly Pick<PersonRecord, 'role' | 'services'>[]): boolean =>
  one?.role === other?.role && String(one?.services) === String(other?.services);

/** The accounts of the present provider. Those of an earlier issuer log nobody in. */
export const currentAccounts = ({ accounts, provider }: PeopleRecords): readonly AccountRecord[] =>
  accounts.filter(({ issuer }) => issuer === provider?.issuer);

export const accountOf = (roster: PeopleRecords, { id }: PersonRecord): AccountRecord | undefined =>
  currentAccounts(roster).find(({ person }) => person === id);

export const followsGroups = (roster: PeopleRecords, person: PersonRecord): boolean =>
  Array.isArray(accountOf(roster, person)?.groups);

/** An account is blocked once its person's record is gone, so a removal by an earlier version blocks it too. */
export const blockedAccounts = (roster: PeopleRecords): readonly AccountRecord[] =>
  currentAccounts(roster).filter(({ person }) => person !== null && !roster.people.some(({ id }) => id === person));

export function putAccount(next: AccountRecord): Mutation {
  const id = digestJson([next.issuer, next.subject]);
  return { key: { space: ACCOUNT_KIND.space, kind: ACCOUNT_KIND.kind, id }, expect: 'any', next };
}

/** Parts an account from its person without blocking it. The account keeps its name. */
export const releaseAccount = (account: AccountRecord): Mutation =>
  putAccount({ ...account, person: null, groups: null });
