// What becomes of each variable of a compose service: a placeholder, a value, a stored secret, or a question.

import { SERVERS } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { IS_PATH } from '../asked.ts';
import { holdsInBuild } from '../declared/image-variables.ts';
import { storeNamedBy } from '../guess/state.ts';
import { type AskedVariable, declaredFact, type Proposal, type Variable } from '../model.ts';
import { isVariableName } from '../names.ts';
import type { ComposeClient, OwnApp } from './clients.ts';
import { leftOut } from './gaps.ts';
import { linksOf } from './links.ts';
import type { ComposeMember } from './member.ts';
import { mentionsOf } from './roles.ts';
import { isSecretValue } from './secrets.ts';
import type { ComposeService } from './service.ts';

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

/** Whether Idunn fills in the variable's value: an address, a login or the path of a store. */
const hasSlot = ({ value = '' }: Partial<Variable> = {}): boolean =>
  typeof value !== 'string' || value.includes('{state-') || value.includes('{endpoint-');

export interface ComposeWiring {
  readonly file: string;
  readonly members: readonly ComposeMember[];
  readonly clients: readonly ComposeClient[];
  /** The services that Idunn does not run. */
  readonly unused: readonly ComposeService[];
}

/** Adds variables, secrets and links. The compose file's values replace those that were proposed for the app itself. */
export function withVariables(
  proposal: Proposal,
  member: ComposeMember,
  wiring: ComposeWiring,
  ownApp: OwnApp | null,
): Proposal {
  const { file, members } = wiring;
  const clients = wiring.clients.filter((client) => client.member === member);
  const { links, values, doubts } = linksOf(member, members);
  const variables = new Map<string, Variable>(proposal.variables.map((variable) => [variable.name, variable]));
  const asked = new Map<string, AskedVariable>(proposal.asked?.map((variable) => [variable.name, variable]));
  const secrets: Record<string, string> = {};
  const notes: (readonly [keyof typeof NOTES, string])[] = [];

  const set = (name: string, value: string | null, isSecret = false): void => {
    asked.delete(name);
    variables.delete(name);
    if (value === null) return;
    if (!isVariableName(name)) return void notes.push(['odd', name]);
    variables.set(name, { name, value: isSecret ? '' : value, why: MARKS.carried + file, isSecret });
    if (isSecret) secrets[name] = value;
  };

  // First set the variables that lead to other services and to servers.
  const hasDatabase = clients.some(({ isAdmitted, server }) => isAdmitted && SERVERS[server.kind].store !== null);
  const wired = new Set(values.keys());
  for (const [name, value] of values) set(name, value);
  for (const { server, login, isAdmitted, doubts: gaps } of clients) {
    const { port, store } = SERVERS[server.kind];
    const mentions = mentionsOf(server.service, member.environment);
    for (const host of isAdmitted ? [] : [server.link, ...mentions.map((mention) => mention.host)])
      links[host] = { service: server.target, port };
    for (const { variable } of isAdmitted && store !== null && !ownApp?.isOutside ? mentions : [])
      if (!login.values.has(variable)) notes.push(['unwired', variable]);
    for (const [name, value] of [...login.values].filter(([key]) => !wired.has(key))) {
      const isLogin = /\{state-(?:url|user|password|database)/.test(value ?? '');
      if (isAdmitted || isLogin) wired.add(name);
      if (!isAdmitted && isLogin && gaps.some(({ isBlocking }) => isBlocking))
        asked.set(name, { name, why: 'it gets no login of Idunn’s', isSecret: true });
      // The app's own proposal knows the format that its database driver takes, so its value stays unless the compose
      // file has one.
      const keepsProposedValue =
        store === 'postgres' && proposal.postgres && variables.has(name) && !member.environment.get(name)?.text;
      if (isAdmitted && !keepsProposedValue) set(name, value);
    }
  }

  // Then carry over the file's remaining variables, or ask for them.
  const containerPaths = [member.dockerfile?.image?.workingDirectory ?? '/', ...(member.run.volumes ?? [])].filter(
    (path) => path !== '/',
  );
  const isDeclared = (name: string): boolean =>
    [member.service, ...member.tasks].some((service) => service.environment.has(name));
  for (const [name, value] of [...member.environment].filter(([key]) => isDeclared(key) && !wired.has(key))) {
    const { text, unset, isPrivate } = value;
    const isSecret = isSecretValue(name, value) || asked.get(name)?.isSecret === true;
    const unusedService = wiring.unused.find((service) => mentionsOf(service, new Map([[name, value]])).length > 0);
    const isBlank = unset === 'optional' && text === '';
    const ask = (why: string): void => {
      variables.delete(name);
      asked.set(name, { name, why, isSecret });
    };
    if (hasSlot(variables.get(name)) && !unusedService) continue;
    // Without a container, the image's paths no longer apply, and the stack sets the variables of its language itself.
    const isMoved = IS_PATH.test(text) && (variables.has(name) || containerPaths.some((path) => text.includes(path)));
    if (!member.isContainer && !isPrivate && (!holdsInBuild(name) || isMoved)) {
      if (!variables.has(name)) notes.push(['dropped', name]);
    } else if (unusedService) ask(`it leads to ${unusedService.name}, which Idunn does not run`);
    else if (isBlank && member.service.passed.includes(name)) notes.push(['open', name]);
    else if (unset && (!isBlank || isSecret)) ask(`${file} takes its value from outside`);
    else {
      set(name, text, isSecret && text !== '');
      if (isBlank) notes.push(['open', name]);
      if (name in secrets && !isPrivate) notes.push(['carried', name]);
      if (/localhost|127\.0\.0\.1|host\.docker\./.test(text)) notes.push(['local', name]);
    }
  }

  const added = [...variables.keys()].filter((name) => member.isContainer && !ownApp?.isOutside && !isDeclared(name));
  notes.push(...added.map((name) => ['added', name] as const));
  // When a variable's value is replaced, the proposal's guesses about it are dropped. So is a SQLite store that only
  // the old value led to, if the app now has a database server.
  const replaced = proposal.variables.filter((variable) => variables.get(variable.name) !== variable);
  const leadsTo = (id: string, all: Iterable<Variable>): boolean =>
    [...all].some((variable) => storeNamedBy(variable) === id);
  const droppedStores = proposal.stores.filter(
    ({ id, kind }) => hasDatabase && kind === 'sqlite' && leadsTo(id, replaced) && !leadsTo(id, variables.values()),
  );
  const guesses = proposal.guesses.filter(({ what }) => {
    const words = what.split(' ');
    return !replaced.some(({ name }) => name === words[0]) && !droppedStores.some(({ path }) => words.includes(path));
  });

  for (const [kind, group] of Map.groupBy(notes, ([noteKind]) => noteKind)) {
    const [words, remedy] = NOTES[kind];
    const what = `${member.service.name} ${words} ${group.map(([, name]) => name).join(', ')}`;
    if (kind === 'odd' || kind === 'unwired' || kind === 'dropped')
      doubts.push(leftOut(what, remedy, kind !== 'dropped'));
    else doubts.push({ what, remedy, ...(kind === 'carried' && { isUnsafe: true }) });
  }

  const servers = clients
    .filter(({ isAdmitted }) => isAdmitted)
    .map(({ server: { service: _service, ...wanted } }) => wanted);
  const secretNames = Object.keys(secrets).join(', ');
  return {
    ...proposal,
    variables: [...variables.values()],
    stores: proposal.stores.filter((store) => !droppedStores.includes(store)),
    asked: [...asked.values()],
    open: proposal.open.filter(({ name }) => !variables.has(name)),
    wiring: { ...proposal.wiring, servers, links, secrets },
    guesses: [
      ...guesses,
      ...(secretNames
        ? [declaredFact(`${member.target} gets ${secretNames} as secrets`, 'each is a password, or not in Git')]
        : []),
    ],
    doubts: [...proposal.doubts, ...clients.flatMap((client) => client.doubts), ...doubts],
  };
}
