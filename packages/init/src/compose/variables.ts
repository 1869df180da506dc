// What becomes of each variable of a compose service: a slot, a value, a stored secret, or a question.
import { SERVERS } from '@idunn/kernel';
import { EXAMPLE_VALUE } from '../declared/documents.ts';
import { type AskedVariable, declaredFact, type Proposal, type Variable } from '../model.ts';
import type { ComposeClient, OwnApp } from './clients.ts';
import { gap } from './gaps.ts';
import type { ComposeValue } from './interpolate.ts';
import { linksOf } from './links.ts';
import type { ComposeMember } from './member.ts';
import { mentionsOf } from './roles.ts';
import { isSecretValue } from './secrets.ts';

const NOTES = {
  open: ['has no value for', 'Give those that it needs with idunn env set.'],
  dropped: ['does not get', 'Give those that it needs with idunn env set.'],
  odd: ['cannot get a variable that is named', 'Use the program’s other spelling, or pass it as an argument.'],
  local: ['has localhost in', 'If that should be a public name or the machine, change it with idunn env set.'],
  carried: [
    'keeps the passwords that its file shows:',
    'If others can read that, change them with idunn env set --secret.',
  ],
} as const;

export interface ComposeWiring {
  readonly file: string;
  readonly members: readonly ComposeMember[];
  readonly clients: readonly ComposeClient[];
}

/** Adds variables, secrets and links. The app's `own` proposal keeps the variables that it has settled. */
export function withVariables(
  proposal: Proposal,
  member: ComposeMember,
  wiring: ComposeWiring,
  own: OwnApp | null,
): Proposal {
  const { file, members } = wiring;
  const clients = wiring.clients.filter((one) => one.member === member);
  const { links, values, doubts } = linksOf(member, members);
  const variables = new Map<string, Variable>(proposal.variables.map((one) => [one.name, one]));
  const asked = new Map<string, AskedVariable>(proposal.asked?.map((one) => [one.name, one]));
  const secrets: Record<string, string> = {};
  const notes: (readonly [keyof typeof NOTES, string])[] = [];
  const set = (name: string, value: string | null, isSecret = false): void => {
    asked.delete(name);
    variables.delete(name);
    if (value === null) return;
    if (!/^(?!IDUNN_)[A-Za-z_]\w*$/.test(name)) return void notes.push(['odd', name]);
    variables.set(name, { name, value: isSecret ? '' : value, why: `as in ${file}`, isSecret });
    if (isSecret) secrets[name] = value;
  };
  const wired = new Set(values.keys());
  for (const [name, value] of values) set(name, value);
  for (const { server, login, isAdmitted, doubts: gaps } of clients) {
    if (!isAdmitted) links[server.link] = { service: server.target, port: SERVERS[server.kind].port };
    for (const [name, value] of [...login.values].filter(([key]) => !wired.has(key))) {
      const isLogin = /\{state-(?:url|user|password)/.test(value ?? '');
      if (isAdmitted || isLogin) wired.add(name);
      if (!isAdmitted && isLogin && gaps.some(({ isBlocking }) => isBlocking))
        asked.set(name, { name, why: 'it gets no login of Idunn’s', isSecret: true });
      // The app's own proposal knows the form that its driver takes.
      if (isAdmitted && !JSON.stringify(variables.get(name) ?? '').includes('{state-')) set(name, value);
    }
  }
  const isShared = (name: string, value: ComposeValue): boolean =>
    members.some(({ service, environment }) =>
      service === member.service
        ? false
        : mentionsOf(service, new Map([[name, value]])).length > 0 ||
          (isSecretValue(name, value) && [...environment.values()].some(({ text }) => text.includes(value.text))),
    );
  for (const [name, value] of own?.isLaptop ? [] : [...member.environment].filter(([key]) => !wired.has(key))) {
    const { text, unset, isPrivate } = value;
    const isSecret = isSecretValue(name, value);
    const isKept = unset === undefined && (isPrivate || text === '' ? text !== '' || !isSecret : isShared(name, value));
    if (own !== null && !isKept && !(isSecret && text !== '' && variables.get(name)?.value === text)) {
      if (unset === undefined && !variables.has(name) && !asked.has(name)) notes.push(['dropped', name]);
    } else if (unset === 'optional' && text === '' && !isSecret) notes.push(['open', name]);
    else if (unset !== undefined || (!isKept && EXAMPLE_VALUE.test(text)))
      asked.set(name, { name, why: `${file} has no real value for it`, isSecret });
    else {
      set(name, text, isSecret && text !== '');
      if (name in secrets && !isPrivate) notes.push(['carried', name]);
      if (/localhost|127\.0\.0\.1|host\.docker\./.test(text)) notes.push(['local', name]);
    }
  }
  for (const [kind, same] of Map.groupBy(notes, ([one]) => one)) {
    const [what, remedy] = NOTES[kind];
    doubts.push(
      gap(`${member.service.name} ${what} ${same.map(([, name]) => name).join(', ')}`, remedy, kind === 'odd'),
    );
  }
  const servers = clients
    .filter(({ isAdmitted }) => isAdmitted)
    .map(({ server: { service: _service, ...wanted } }) => wanted);
  const stored = Object.keys(secrets).join(', ');
  return {
    ...proposal,
    variables: [...variables.values()],
    asked: [...asked.values()],
    open: proposal.open.filter(({ name }) => !variables.has(name)),
    wiring: { ...proposal.wiring, servers, links, secrets },
    guesses: [
      ...proposal.guesses,
      ...(stored
        ? [declaredFact(`${member.target} gets ${stored} as secrets`, 'each is a password, or not in Git')]
        : []),
    ],
    doubts: [...proposal.doubts, ...clients.flatMap((one) => one.doubts), ...doubts],
  };
}
