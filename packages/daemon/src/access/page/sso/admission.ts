// Decides what a login at the provider comes to. Only an invitation or a group gives a role.

import { type Evidence, type Refusal, refusal } from '@idunn/kernel';
import type { AccountRecord, PersonRecord, ProviderRecord } from '../record.ts';
import { blockedAccounts, currentAccounts, hasSameAccess, isSameName, type PeopleRecords } from '../roster.ts';
import { accessOf, knownGroups } from './claims.ts';

export const GROUP_PEOPLE_LIMIT = 1_000;
const SHOWN_GROUPS_LIMIT = 10;

/** What the provider has said about the person who logged in. */
export interface ProviderLogin {
  readonly subject: string;
  readonly name: string;
  readonly groups: Evidence<readonly string[]>;
}

interface Member {
  readonly person: PersonRecord;
  readonly account: AccountRecord;
}

export type LoginVerdict =
  | (Member & { readonly kind: 'known' | 'joined' | 'changed' | 'linked' })
  | (Member & { readonly kind: 'left'; readonly refusal: Refusal })
  | { readonly kind: 'refused'; readonly refusal: Refusal };

interface LoginFacts extends PeopleRecords {
  readonly provider: ProviderRecord;
  /** The person whose invitation the browser has brought. */
  readonly invited: PersonRecord | undefined;
  /** The id to give a new person. */
  readonly freshId: string;
}

export function judgeLogin(facts: LoginFacts, login: ProviderLogin): LoginVerdict {
  const { provider, invited } = facts;
  const known = currentAccounts(facts).find(({ subject }) => subject === login.subject);
  const person = facts.people.find(({ id }) => id === known?.person);
  const ask = `Ask ${provider.contact || 'an admin of this dashboard'}`;
  if (known !== undefined && blockedAccounts(facts).includes(known)) {
    const remedy = `${ask} to allow it again, under People.`;
    return deny(`An admin has removed the account ${known.name} from this dashboard.`, remedy);
  }
  if (invited !== undefined) {
    if (person !== undefined && person !== invited) {
      const remedy = `Create a passkey instead, or use another account. ${ask} if both are you.`;
      return deny(`This account already logs in as ${person.name}, and the invitation is for ${invited.name}.`, remedy);
    }
    const others = currentAccounts(facts).filter((one) => one !== known && one.person !== invited.id);
    const account = accountFor(provider, login, invited, freeName(invited.name, others), null);
    return { kind: 'linked', person: { ...invited, invitation: null }, account };
  }
  if (known?.groups === null && person !== undefined) return { kind: 'known', person, account: known };

  // Groups that could not be read are no evidence that the person has left them (I10).
  if (login.groups.kind === 'unknown') {
    const reason = `Idunn could not read your groups: ${login.groups.because}.`;
    const remedy = `Try again. ${ask} if that fails too.`;
    return { kind: 'refused', refusal: refusal('login-sso-failed', reason, { remedy }) };
  }
  const sent = login.groups.kind === 'seen' ? login.groups.value : [];
  const groups = knownGroups(provider.groups, sent);
  const access = accessOf(provider.groups, groups);
  if (access === null) {
    const { refusal: why } = deny(whyNoRole(provider, login.name, sent), `${ask} for access.`);
    return known && person ? { kind: 'left', person, account: known, refusal: why } : { kind: 'refused', refusal: why };
  }
  if (known !== undefined && person !== undefined) {
    const kind = hasSameAccess(person, access) ? 'known' : 'changed';
    return { kind, person: { ...person, ...access }, account: { ...known, groups } };
  }

  if (currentAccounts(facts).filter((one) => one.groups !== null).length >= GROUP_PEOPLE_LIMIT) {
    return deny(`The groups have already let ${GROUP_PEOPLE_LIMIT} people in.`, `${ask} for an invitation.`);
  }
  // An account keeps its name after its person has left, so that no newcomer can pass for them.
  const others = [...facts.people, ...currentAccounts(facts).filter((one) => one !== known)];
  const name = freeName(known?.name ?? login.name, others);
  const blank = { id: facts.freshId, passkeys: [], invitation: null, lastLoginMs: null };
  const joined: PersonRecord = { schema: 'idunn.page-person/v1', ...blank, name, ...access };
  return { kind: 'joined', person: joined, account: accountFor(provider, login, joined, name, groups) };
}

const deny = (reason: string, remedy: string) =>
  ({ kind: 'refused', refusal: refusal('login-no-access', reason, { remedy }) }) as const;

function accountFor(
  { issuer }: ProviderRecord,
  { subject }: ProviderLogin,
  { id }: PersonRecord,
  name: string,
  groups: string[] | null,
): AccountRecord {
  return { schema: 'idunn.page-account/v1', issuer, subject, name, person: id, groups };
}

/** Gives `bo`, or else `bo 2`, `bo 3` and so on. */
function freeName(wanted: string, others: readonly { readonly name: string }[]): string {
  let name = wanted;
  for (let number = 2; others.some((one) => isSameName(one.name, name)); number += 1) {
    name = `${wanted.replace(/(?<=^.{58}).*/u, '')} ${number}`;
  }
  return name;
}

/** Names the groups that came, because a wrong claim or spelling is the usual cause. */
function whyNoRole({ groups, groupsClaim }: ProviderRecord, name: string, sent: readonly string[]): string {
  const start = `You are logged in at the provider as ${name}, but you have no role here.`;
  if (groups.length === 0) return `${start} This dashboard needs an invitation.`;
  if (sent.length === 0) return `${start} The provider sent no groups in the claim ${groupsClaim}.`;
  const more = sent.length > SHOWN_GROUPS_LIMIT ? ` and ${sent.length - SHOWN_GROUPS_LIMIT} more` : '';
  return `${start} Your groups are ${sent.slice(0, SHOWN_GROUPS_LIMIT).join(', ')}${more}.`;
}
