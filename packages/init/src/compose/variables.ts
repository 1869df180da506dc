// What becomes of each variable of a compose service: a slot, a value, a stored secret, or a question.
import { SERVERS } from '@idunn/kernel';
import { EXAMPLE_VALUE } from '../declared/documents.ts';
import { COMPOSE_FILES } from '../declared/files.ts';
import { storeNamedBy } from '../guess/state.ts';
import { type AskedVariable, declaredFact, type Proposal, suspicion, type Variable } from '../model.ts';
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
  added: ['also gets what its file does not set:', 'If one of them is wrong, delete it in the binding.'],
  unwired: ['keeps its old login for a database in', 'Write it with slots such as {state-user:db} in its binding.'],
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
  const hasDatabase = clients.some(({ isAdmitted, server }) => isAdmitted && SERVERS[server.kind].store !== null);
  const wired = new Set(values.keys());
  for (const [name, value] of values) set(name, value);
  for (const { server, login, isAdmitted, doubts: gaps } of clients) {
    const { port, store } = SERVERS[server.kind];
    const mentions = mentionsOf(server.service, member.environment);
    for (const host of isAdmitted ? [] : [server.link, ...mentions.map((one) => one.host)])
      links[host] = { service: server.target, port };
    for (const { variable } of isAdmitted && store !== null && !own?.isLaptop ? mentions : [])
      if (!login.values.has(variable)) notes.push(['unwired', variable]);
    for (const [name, value] of [...login.values].filter(([key]) => !wired.has(key))) {
      const isLogin = /\{state-(?:url|user|password|database)/.test(value ?? '');
      if (isAdmitted || isLogin) wired.add(name);
      if (!isAdmitted && isLogin && gaps.some(({ isBlocking }) => isBlocking))
        asked.set(name, { name, why: 'it gets no login of Idunn’s', isSecret: true });
      // The app's own proposal knows the form that its driver takes, but not the file's parameters.
      const isKnown = /\{state-(?!path|root)/.test(JSON.stringify(variables.get(name) ?? ''));
      if (isAdmitted && (!isKnown || /[?&](?!sslmode=)\w+=[^{]/.test(value ?? ''))) set(name, value);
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
    const guessed = variables.get(name);
    const isSqlite = proposal.stores.some(
      ({ id, kind }) => kind === 'sqlite' && guessed && storeNamedBy(guessed) === id,
    );
    const isGiven =
      text !== '' && ((isSecret ? guessed?.value === text : asked.has(name)) || (hasDatabase && isSqlite));
    if (asked.has(name) && isSecret && text !== '')
      asked.set(name, { name, why: 'its value in Git is public', isSecret });
    if (own !== null && !isKept && !isGiven) {
      if (unset === undefined && text !== '' && !variables.has(name) && !asked.has(name)) notes.push(['dropped', name]);
    } else if (unset === 'optional' && text === '' && (!isSecret || member.service.passed.includes(name)))
      notes.push(['open', name]);
    else if (unset !== undefined || (!isKept && EXAMPLE_VALUE.test(text)))
      asked.set(name, { name, why: `${file} has no real value for it`, isSecret });
    else {
      set(name, text, isSecret && text !== '');
      if (name in secrets && !isPrivate) notes.push(['carried', name]);
      if (/localhost|127\.0\.0\.1|host\.docker\./.test(text)) notes.push(['local', name]);
    }
  }
  const isTaken = own !== null && !own.isLaptop && member.isContainer && COMPOSE_FILES.test(file);
  const added = [...variables.keys()].filter((name) => isTaken && !member.service.environment.has(name));
  notes.push(...added.map((name) => ['added', name] as const));
  // What the app's own proposal said of a variable, or of the SQLite file that it led to, ends with its value.
  const replaced = proposal.variables.filter((one) => variables.get(one.name) !== one);
  const leadsTo = (id: string, all: Iterable<Variable>): boolean => [...all].some((one) => storeNamedBy(one) === id);
  const gone = proposal.stores.filter(
    ({ id, kind }) => hasDatabase && kind === 'sqlite' && leadsTo(id, replaced) && !leadsTo(id, variables.values()),
  );
  const guesses = proposal.guesses.flatMap((one) => {
    const words = one.what.split(/,? /);
    if (replaced.some(({ name }) => name === words[0]) || gone.some(({ path }) => words.includes(path))) return [];
    return added.some((name) => words.includes(name)) ? suspicion(one.what, one.because) : one;
  });
  for (const [kind, same] of Map.groupBy(notes, ([one]) => one)) {
    const [what, remedy] = NOTES[kind];
    doubts.push(
      gap(
        `${member.service.name} ${what} ${same.map(([, name]) => name).join(', ')}`,
        remedy,
        kind === 'odd' || kind === 'unwired',
      ),
    );
  }
  const servers = clients
    .filter(({ isAdmitted }) => isAdmitted)
    .map(({ server: { service: _service, ...wanted } }) => wanted);
  const stored = Object.keys(secrets).join(', ');
  return {
    ...proposal,
    variables: [...variables.values()],
    stores: proposal.stores.filter((one) => !gone.includes(one)),
    asked: [...asked.values()],
    open: proposal.open.filter(({ name }) => !variables.has(name)),
    wiring: { ...proposal.wiring, servers, links, secrets },
    guesses: [
      ...guesses,
      ...(stored
        ? [declaredFact(`${member.target} gets ${stored} as secrets`, 'each is a password, or not in Git')]
        : []),
    ],
    doubts: [...proposal.doubts, ...clients.flatMap((one) => one.doubts), ...doubts],
  };
}
