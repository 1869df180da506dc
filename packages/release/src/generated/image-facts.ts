import { posix } from 'node:path';
import { TEMPORARY_VOLUME } from '@idunn/kernel/dockerfile';
import { z } from 'zod';

const words = z.array(z.string()).nullish().catch(null);
const keys = z.record(z.string(), z.unknown()).nullish().catch(null);
const configuration = z.object({
  ExposedPorts: keys,
  Volumes: keys,
  Env: words,
  Shell: words,
  Healthcheck: z
    .object({ Test: words, Timeout: z.number().optional(), StartPeriod: z.number().optional() })
    .nullish()
    .catch(null),
});

/** What an image's configuration declares. */
export interface ImageFacts {
  /** The exposed TCP ports. */
  readonly ports: readonly number[];
  /** The port that visitors use. `null` if there is none, or if nothing shows which one it is. */
  readonly port: number | null;
  readonly volumes: readonly string[];
  /** Directories that the image declares as volumes, but that hold only temporary files. */
  readonly scratch: readonly string[];
  readonly check: { readonly argv: readonly string[]; readonly timeoutMs: number } | null;
  /** How long the check may fail after a start. Absent if the image does not say, or if an older Idunn read it. */
  readonly startPeriodMs?: number;
}

const SSH_AND_TLS = [22, 443, 8_443];
const WEB_PORTS = [80, 3_000, 8_000, 8_080];
/** Docker's default timeout for a health check. Idunn also uses it as the maximum. */
const CHECK_TIMEOUT_MS = 30_000;
/** A broken version takes this long to fail, so an image cannot ask for more. */
const LONGEST_START_PERIOD_MS = 3_600_000;

/** Reads the `config` of an image, as the OCI image specification and Docker's `Healthcheck` define it. */
export function imageFactsOf(config: unknown): ImageFacts {
  const { ExposedPorts, Volumes, Env, Shell, Healthcheck } = configuration.parse(config ?? {});
  const exposed = Object.keys(ExposedPorts ?? {}).flatMap((one) => /^(\d+)(?:\/tcp)?$/.exec(one)?.[1] ?? []);
  const ports = [...new Set(exposed.map(Number))].toSorted((left, right) => left - right);
  const [form, ...test] = Healthcheck?.Test ?? [];
  const argv = form === 'CMD' ? test : form === 'CMD-SHELL' ? [...(Shell ?? ['/bin/sh', '-c']), ...test] : [];
  const timeoutMs = Math.min(Math.ceil((Healthcheck?.Timeout ?? 0) / 1e6) || Infinity, CHECK_TIMEOUT_MS);
  const check = argv.length === 0 ? null : { argv, timeoutMs };
  const startPeriodMs = Math.min(Math.ceil((Healthcheck?.StartPeriod ?? 0) / 1e6), LONGEST_START_PERIOD_MS);

  const paths = new Set(Object.keys(Volumes ?? {}).map((path) => posix.resolve('/', path)));
  const { volumes = [], scratch = [] } = Object.groupBy([...paths].toSorted(), (path) =>
    TEMPORARY_VOLUME.test(path) ? 'scratch' : 'volumes',
  );

  // The first rule that leaves exactly one port decides. The health check's port comes last, because it may be a port
  // for administrators.
  const [port = null] =
    [
      ports,
      ports.filter((one) => Env?.includes(`PORT=${one}`)),
      ports.filter((one) => !SSH_AND_TLS.includes(one)),
      ports.filter((one) => WEB_PORTS.includes(one)),
      ports.filter((one) => new RegExp(`:${one}\\b`).test(test.join(' '))),
    ].find((left) => left.length === 1) ?? [];
  return { ports, port, volumes, scratch, check, ...(check !== null && startPeriodMs > 0 && { startPeriodMs }) };
}
