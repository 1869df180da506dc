import type { Answer, People, Person, PersonLink } from '@idunn/client';
import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { printable, printLines } from '../render/print.ts';
import { table } from '../render/table.ts';
import { minuteOf } from './open.ts';

export type PeopleVerb = 'invite' | 'list' | 'change' | 'link' | 'remove' | 'allow';

interface PeopleOptions extends CommonOptions {
  readonly role?: Person['role'];
  readonly service?: string[];
  readonly allServices?: boolean;
  readonly lost?: boolean;
  readonly reason?: string;
}

const unreachedLines = ({ unreached = [] }: People): string[] =>
  unreached.map(
    (service) => `The router of ${service} does not answer. Until it does, an earlier login there lasts up to a day.`,
  );

function linkState({ invitedUntil, passkeys, sso }: Person): string {
  if (invitedUntil !== null) return `until ${minuteOf(invitedUntil)}`;
  if (sso !== undefined) return `single sign-on, by ${sso}`;
  return passkeys === 0 ? 'needs a new one' : '';
}

function renderPeople({ people, blocked = [] }: People): string[] {
  const notes = blocked.map((name) => printable(`${name} is blocked. To undo that: idunn people allow "${name}"`));
  if (people.length === 0) return ['Nobody is invited. To invite somebody: idunn people invite NAME', ...notes];
  const rows = people.map((person) => [
    printable(person.name),
    person.role,
    person.services ? person.services.join(',') || 'none' : 'all',
    String(person.passkeys),
    person.lastLoginAt === null ? 'never' : minuteOf(person.lastLoginAt),
    linkState(person),
  ]);
  return [...table([['name', 'role', 'services', 'passkeys', 'last login (UTC)', 'link'], ...rows]), ...notes];
}

/** `idunn people VERB [NAME]`. */
export async function managePeople(
  environment: Environment,
  verb: PeopleVerb,
  name: string,
  { role, service, allServices, lost = false, reason, ...options }: PeopleOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const { client } = context;
  const who = { name, ...(reason !== undefined && { reason }) };
  const showLink = (answer: Promise<Answer<PersonLink>>): Promise<number> =>
    show(context, answer, (link) => {
      const until = `${minuteOf(link.expiresAt)} UTC`;
      printLines(environment.err, [`Send this link to ${link.name} alone. It works once, until ${until}.`]);
      return [link.url];
    });

  if (verb === 'list') return show(context, client.people(), renderPeople);
  if (verb === 'link') return showLink(client.linkPerson({ ...who, lost }));
  if (verb === 'remove') {
    return show(context, client.removePerson(who), (left) => [
      `${name} is removed and logged out.`,
      ...unreachedLines(left),
    ]);
  }
  if (verb === 'allow') {
    return show(context, client.allowPerson(who), () => [`A group or an invitation can let ${name} in again.`]);
  }
  if (verb === 'invite') {
    return showLink(client.invitePerson({ ...who, role: role ?? 'viewer', services: service ?? null }));
  }

  // The remaining verb is `change`. Read the person first, to keep the settings that the options do not give.
  const listed = await client.people();
  if (!listed.ok) return refuse(environment, context.json, listed.refusal);
  const current = listed.value.people.find(
    (person) => person.name.toLowerCase() === name.trim().normalize().toLowerCase(),
  );
  const services = service ?? (allServices || role === 'admin' ? null : (current?.services ?? null));
  return show(
    context,
    client.changePerson({ ...who, role: role ?? current?.role ?? 'viewer', services }),
    (changed) => [...renderPeople(changed), ...unreachedLines(changed)],
  );
}
