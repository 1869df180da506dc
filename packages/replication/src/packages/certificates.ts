import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { AnyPlan, RouteContract } from '@idunn/config';
import { rebased } from '@idunn/release';
import { ANY_FLEET, type Bundle, type Carried, sourceId } from './carried.ts';
import type { PackagesOptions } from './context.ts';
import { filesOf, keepText, readText } from './files.ts';
import { isNewer } from './packaged.ts';

type Pair = Bundle['pairs'][number];

/** A route's own website, and its further ones. */
export const websitesIn = (route: RouteContract | null): readonly Pick<RouteContract, 'tls' | 'names'>[] =>
  route === null ? [] : [route, ...(route.websites ?? [])];

/** This machine's own certificate and key, if they are newer than the received bundle and match each other. */
async function newerLocalPair(files: Pair['files'], carried: Carried | null): Promise<string | null> {
  if (carried !== null && !(await isNewer(files.certificate, carried))) return null;
  try {
    const [chain, key] = [await readText(files.certificate), await readText(files.key)];
    if (chain === null || key === null || !new X509Certificate(chain).checkPrivateKey(createPrivateKey(key)))
      return null;
    return files.certificate === files.key ? chain : `${chain.trimEnd()}\n${key}`;
  } catch {
    return null;
  }
}

/** The certificates that the routes of these plans are served with. */
export async function gatherCertificates(
  { context, drivers }: PackagesOptions,
  plans: readonly AnyPlan[],
  carried: Carried | null,
): Promise<Pick<Bundle, 'pairs' | 'acme'>> {
  const { root } = context.fleet.last.fleet;
  const routes = plans.flatMap(({ route }) => websitesIn(route));
  const pairs: Pair[] = [];
  for (const files of routes.flatMap(({ tls }) => tls?.certificates ?? [])) {
    const source = sourceId(files, root);
    if (pairs.some((pair) => pair.source === source)) continue;
    const pem =
      (await newerLocalPair(files, carried)) ?? carried?.bundle.pairs.find((pair) => pair.source === source)?.pem;
    if (pem !== undefined) pairs.push({ source, files: rebased(files, root, ANY_FLEET), pem });
  }
  const acme: Bundle['acme'][number][] = [];
  for (const name of new Set(routes.flatMap(({ tls, names }) => (tls?.acme === true ? names : [])))) {
    const pem = await drivers.acme.text(name);
    if (pem !== null) acme.push({ name, pem });
  }
  return { pairs, acme };
}

/** Writes a bundle's certificates where this machine's router reads them. Locally renewed files take precedence. */
export async function placeCertificates(options: PackagesOptions, service: string, carried: Carried): Promise<void> {
  const { context, drivers } = options;
  if (carried.receivedMs === null) return;
  const changes: boolean[] = [];
  for (const { source, files, pem } of carried.bundle.pairs) {
    const localPem = await newerLocalPair(rebased(files, ANY_FLEET, context.fleet.last.fleet.root), carried);
    changes.push(await keepText(filesOf(context.directories.state, service).pair(source), localPem ?? pem));
  }
  for (const { name, pem } of carried.bundle.acme) changes.push(await drivers.acme.take(name, pem));
  if (changes.includes(true)) await drivers.router.reloadCertificates();
}
