import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { type Answer, answered, declined, type PackageAnswer, type PackageRequest } from '@idunn/client';
import { type Digest, loadKeyFile, ok, type Refusal } from '@idunn/kernel';
import { makeReferrers, readSbomFile } from '@idunn/release';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { bytes } from '../render/format.ts';
import { table } from '../render/table.ts';

export interface PackagePushOptions extends CommonOptions {
  readonly signWith?: string;
  readonly sbom?: string;
  readonly forTenant?: string;
}

/** The time between progress updates when standard error is not a terminal, where each update takes a new line. */
const LINE_EVERY_MS = 5_000;

/** `idunn release push TARGET REPOSITORY[:TAG]`. */
export async function pushRelease(environment: Environment, target: string, name: string, options: PackagePushOptions) {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, push(opened.value, target, name, options), (result) => render('Pushed', 'sent', result));
}

/** `idunn release pull REPOSITORY@DIGEST`. */
export async function pullRelease(environment: Environment, name: string, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, follow(opened.value, { action: 'pull', name }), (result) => [
    ...render('Pulled', 'fetched', result),
    'Nothing is deployed, and no signature is checked yet. Name the package in a binding and run idunn up.',
  ]);
}

const declinedAs = ({ code, reason, remedy }: Refusal): Answer<never> => declined(code, reason, remedy);

/** The publisher's key stays with the client. The daemon packs, and the client then sends it the signatures. */
async function push(context: Context, target: string, name: string, options: PackagePushOptions) {
  const { environment } = context;
  const absolute = (path: string): string => resolve(environment.directory, path);
  const keyRequirements = { purpose: 'publisher', wallMs: environment.nowMs() } as const;
  const key =
    options.signWith === undefined ? ok(null) : await loadKeyFile(absolute(options.signWith), keyRequirements);
  if (!key.ok) return declinedAs(key.refusal);

  const sbom =
    options.sbom === undefined ? undefined : await readFile(absolute(options.sbom)).catch((error: Error) => error);
  if (sbom instanceof Error)
    return declined('sbom-unreadable', sbom.message, 'Name a CycloneDX file that you may read.');
  const usable = sbom === undefined ? ok(null) : readSbomFile(sbom);
  if (!usable.ok) return declinedAs(usable.refusal);

  if (!context.json) environment.err.write(`Packing ${target}.\n`);
  const packed = await follow(context, { action: 'pack', name, target, tenant: options.forTenant });
  if (!packed.ok) return packed;

  const { digest } = packed.value;
  const signed = key.value === null ? ok([]) : makeReferrers(digest as Digest, key.value.signingKey, sbom);
  if (!signed.ok) return declinedAs(signed.refusal);
  const referrers = signed.value.map((referrer) => ({
    ...referrer,
    bytes: Buffer.from(referrer.bytes).toString('base64'),
  }));
  const unsignedSbom = key.value === null ? sbom?.toString('base64') : undefined;
  return follow(context, { action: 'push', name, digest, referrers, sbom: unsignedSbom });
}

async function follow({ client, environment, json }: Context, request: PackageRequest): Promise<Answer<PackageAnswer>> {
  const events = await client.transferPackage(request);
  if (!events.ok) return events;
  const { err } = environment;
  const clearLine = err.terminal && !json ? '\r\u001b[K' : '';
  let lastPrintedMs = environment.nowMs();
  try {
    for await (const event of events.value) {
      if (event.schema === 'idunn.package/v1') return answered(event);
      if (event.schema === 'idunn.refusal/v1') return { ok: false, refusal: event.refusal };
      if (json || (!err.terminal && environment.nowMs() - lastPrintedMs < LINE_EVERY_MS)) continue;
      lastPrintedMs = environment.nowMs();
      err.write(`${clearLine}${bytes(event.doneBytes)} of ${bytes(event.totalBytes)}${err.terminal ? '' : '\n'}`);
    }
  } finally {
    err.write(clearLine);
  }
  return declined('daemon-unreachable', 'the daemon ended during the transfer', 'Repeat the command; it resumes.');
}

const render = (verb: string, transferVerb: string, result: PackageAnswer): string[] => [
  `${verb} ${result.repository}${result.tag === null ? '' : `:${result.tag}`}`,
  ...table([
    ['  digest', result.digest],
    ['  build', `${result.build}, of commit ${result.commit}`],
    ...(result.tenant === null ? [] : [['  tenant', result.tenant]]),
    ...(result.architectures?.length ? [['  runs on', result.architectures.join(' or ')]] : []),
    ['  size', `${bytes(result.bytes)} of artifacts; ${bytes(result.movedBytes)} ${transferVerb} now`],
    ['  referrers', String(result.referrers)],
  ]),
];
