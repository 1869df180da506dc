// Chooses the port and the health check of a container.

import { ANY_ANSWER } from '@idunn/kernel';
import { HIDDEN } from '../compose/secrets.ts';
import { type Described, tcpPort } from '../declared/described.ts';
import { isPlainCheck, LOCAL_URL, pathOf } from '../declared/index.ts';
import { type DeploymentFile, isComposed, type Stated } from '../declared/model.ts';
import type { Facts } from '../facts.ts';
import { ACCEPTS_CONNECTIONS, guessHost, namedHealth } from '../guess/health.ts';
import { type Doubt, declaredFact, type Guess, type ProposedHealth, type Wishes } from '../model.ts';
import { nameOfImage } from '../names.ts';

/** Base images that listen on a port which the Dockerfile does not mention. */
const BASE_PORTS: Readonly<Record<string, number>> = {
  'nginx-unprivileged': 8_080,
  tomcat: 8_080,
  jetty: 8_080,
  nginx: 80,
  httpd: 80,
  caddy: 80,
  wordpress: 80,
};
const FALLBACK_PORT = 8_080;
const PORT_WORD = /(?:--port[= ]|\s-p ?|(?:0\.0\.0\.0|\[::\]|\s):)(\d{2,5})\b/;

/** A value with the evidence for it. */
interface Reasoned<T> {
  readonly value: T;
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
}

function healthcheckOf(run: DeploymentFile | null, image: Described | null): Described['healthcheck'] {
  if (run?.healthcheck === undefined) return image?.healthcheck ?? null;
  return run.healthcheck && { ...run.healthcheck, where: run.file };
}

const declaredPorts = (run: DeploymentFile | null, image: Described | null): readonly Stated<number>[] =>
  run?.ports?.length ? run.ports.map((value) => ({ value, where: run.file })) : (image?.ports ?? []);

/** Chooses the port to serve. If several are declared, the health check, the command or `PORT` decides. */
export function namedPort(run: DeploymentFile | null, image: Described | null): Stated<number> | undefined {
  const declared = declaredPorts(run, image);
  if (image === null) return declared[0];

  const portIn = (source: Stated<string> | null | undefined, pattern?: RegExp): readonly Stated<number>[] =>
    source ? tcpPort(pattern?.exec(source.value)?.[1] ?? source.value).map((value) => ({ ...source, value })) : [];
  const portVariable = run?.variables?.find(({ name }) => name === 'PORT')?.value;
  const hints = [
    ...portIn(healthcheckOf(run, image), LOCAL_URL),
    ...portIn(run?.start ? { value: run.start, where: run.file } : image.command, PORT_WORD),
    ...portIn(portVariable ? { value: portVariable, where: run.file } : image.environment.get('PORT')),
  ];
  const basePort = BASE_PORTS[nameOfImage(image.base ?? '')];
  return (
    hints.flatMap(({ value }) => declared.find((one) => one.value === value) ?? [])[0] ??
    declared.find(({ value }) => value !== 443 && value !== 22) ??
    hints[0] ??
    (basePort === undefined ? declared[0] : { value: basePort, where: `${image.base}` })
  );
}

export function portOf(run: DeploymentFile | null, image: Described | null): Reasoned<number> {
  const chosen = namedPort(run, image);
  if (chosen === undefined) {
    const what = `nothing names its port, so it must listen on PORT, which is ${FALLBACK_PORT}`;
    const remedy = 'If it has another, add EXPOSE to the Dockerfile or correct port in the recipe.';
    return { value: FALLBACK_PORT, guesses: [], doubts: [{ what, remedy }] };
  }
  const { value, where } = chosen;
  // The translation of a compose file reports on the ports itself, so nothing is said here.
  if (isComposed(run)) return { value, guesses: [], doubts: [] };
  const ports = [...new Set(declaredPorts(run, image).map((one) => one.value))];
  const guess = declaredFact(`it listens on port ${value}, in a network of its own`, `${where} says so`);
  const doubt = {
    what: `it has the ports ${ports.join(', ')}, and only ${value} is served`,
    remedy: 'To serve another one, correct port in the recipe.',
  };
  return { value, guesses: [guess], doubts: ports.length > 1 ? [doubt] : [] };
}

export function healthOf(
  facts: Facts,
  wishes: Wishes,
  run: DeploymentFile | null,
  image: Described | null,
): Reasoned<ProposedHealth> {
  const check = healthcheckOf(run, image);
  const byCommand =
    check?.argv[0] === undefined
      ? null
      : {
          value: { kind: 'command', argv: check.argv, protocol: wishes.tcp ? 'tcp' : 'http' } as const,
          guesses: [declaredFact('it is healthy while its health check passes', `${check.where} has one`)],
          doubts: wishes.tcp ? [] : [{ what: 'it is served as HTTP', remedy: 'Use --tcp if it does not speak HTTP.' }],
        };
  if (wishes.tcp) return byCommand ?? { ...ACCEPTS_CONNECTIONS, ...(isComposed(run) && { guesses: [] }), doubts: [] };

  const host = image && guessHost(facts)?.host;
  const http = { kind: 'http', ...(host && { host }) } as const;
  // Only a check that does nothing but ask for a path can be replaced by Idunn's own request.
  const isPlain = check !== null && isPlainCheck(check.value) && !check.value.includes(HIDDEN);
  const checkPath = isPlain && (image !== null || byCommand === null) ? pathOf(check.value) : undefined;
  const path = run?.healthPath
    ? { value: run.healthPath, where: run.file }
    : check && checkPath
      ? { ...check, value: checkPath }
      : null;
  const named = namedHealth(wishes, path);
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
