import { type Described, tcpPort } from '../declared/described.ts';
import { isPlainCheck, LOCAL_URL, pathOf } from '../declared/index.ts';
import type { Stated } from '../declared/model.ts';
import type { Facts } from '../facts.ts';
import { ACCEPTS_CONNECTIONS, ANY_ANSWER, guessHost, namedHealth } from '../guess/health.ts';
import { type Doubt, declaredFact, type Guess, type ProposedHealth, suspicion, type Wishes } from '../model.ts';
import { type Findings, isComposed } from './find.ts';
import type { Known } from './known.ts';

/** Base images that listen on a port which the Dockerfile does not mention. */
const SERVERS: readonly (readonly [RegExp, number])[] = [
  [/\/(?:nginx-unprivileged|tomcat|jetty)$/, 8_080],
  [/\/(?:nginx|httpd|caddy|wordpress)$/, 80],
];
const FALLBACK_PORT = 8_080;
const PORT_WORD = /(?:--port[= ]|\s-p ?|(?:0\.0\.0\.0|\[::\]|\s):)(\d{2,5})\b/;

/** A value with the evidence for it. */
export interface Reasoned<T> {
  readonly value: T;
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
}

function healthcheckOf({ service }: Findings, { healthcheck }: Described): Described['healthcheck'] {
  return service?.healthcheck === undefined
    ? healthcheck
    : service.healthcheck && { ...service.healthcheck, where: service.file };
}

export function portOf(found: Findings, image: Described): Reasoned<number> {
  const { service, declared } = found;
  const where = service?.file ?? '';
  const within = (said: Stated<string> | null | undefined, pattern: RegExp): readonly Stated<number>[] =>
    said ? tcpPort(pattern.exec(said.value)?.[1] ?? '').map((value) => ({ ...said, value })) : [];
  const own = declared.variables.find(({ name }) => name === 'PORT')?.value;
  const command = service?.start ? { value: service.start, where } : image.command;
  const hints = [
    ...within(healthcheckOf(found, image), LOCAL_URL),
    ...within(command, PORT_WORD),
    ...within(own ? { value: own, where } : image.environment.get('PORT'), /(.*)/),
  ];
  const named = service?.ports?.length ? service.ports.map((value) => ({ value, where })) : image.ports;
  const ports = [...new Set(named.map(({ value }) => value))];
  const chosen =
    hints.flatMap(({ value }) => named.find((one) => one.value === value) ?? [])[0] ??
    named.find(({ value }) => value !== 443 && value !== 22) ??
    hints[0] ??
    SERVERS.flatMap(([name, value]) => (name.test(image.base ?? '') ? { value, where: `${image.base}` } : []))[0];
  if (chosen === undefined) {
    const what = `nothing names its port, so it must listen on PORT, which is ${FALLBACK_PORT}`;
    const remedy = 'If it has another, add EXPOSE to the Dockerfile or correct port in the recipe.';
    return { value: FALLBACK_PORT, guesses: [], doubts: [{ what, remedy }] };
  }
  const { value } = chosen;
  // Compose ignores EXPOSE, so a wrong one goes unnoticed.
  const isOpen = isComposed(found) && chosen.where !== where && hints.every((one) => one.value !== value);
  const what = `it listens on port ${value}, in a network of its own`;
  const guess = (isOpen ? suspicion : declaredFact)(what, `${isOpen ? 'only ' : ''}${chosen.where} says so`);
  const doubt = {
    what: `it has the ports ${ports.join(', ')}, and only ${value} is served`,
    remedy: 'To serve another one, correct port in the recipe.',
  };
  return { value, guesses: [guess], doubts: ports.length > 1 ? [doubt] : [] };
}

export function healthOf(facts: Facts, wishes: Wishes, { found, image, settings }: Known): Reasoned<ProposedHealth> {
  const check = healthcheckOf(found, image);
  const byCommand =
    check?.argv[0] === undefined
      ? null
      : {
          value: { kind: 'command', argv: check.argv, protocol: wishes.tcp ? 'tcp' : 'http' } as const,
          guesses: [declaredFact('it is healthy while its health check passes', `${check.where} has one`)],
          doubts: wishes.tcp ? [] : [{ what: 'it is served as HTTP', remedy: 'Use --tcp if it does not speak HTTP.' }],
        };
  if (wishes.tcp) return byCommand ?? { ...ACCEPTS_CONNECTIONS, doubts: [] };
  const host = guessHost(facts)?.host;
  const http = { kind: 'http', ...(host && { host }) } as const;
  const own = check && pathOf(check.value);
  const path = found.declared.healthPath ?? (own ? { ...check, value: own } : null);
  const isMore = isComposed(found) && check !== null && !isPlainCheck(check.value);
  const named = isMore ? namedHealth(wishes, null) : namedHealth(wishes, path, settings.health);
  if (named !== undefined) {
    const guess = declaredFact(`${named.value.path} answers while it is healthy`, named.because);
    return { value: { ...http, ...named.value }, guesses: [guess], doubts: [] };
  }
  if (byCommand !== null) return byCommand;
  const isCommand = check !== null && check.value.toUpperCase() !== 'NONE';
  const why = isCommand
    ? `the health check of ${check.where} needs a variable from outside`
    : 'no health path was found';
  const what = `${why}, so it counts as healthy while / answers, even with a redirect or 404`;
  const remedy = 'Name a better path with --health /PATH, or use --tcp if it does not speak HTTP.';
  return { value: { ...http, path: '/', status: ANY_ANSWER }, guesses: [], doubts: [{ what, remedy }] };
}
