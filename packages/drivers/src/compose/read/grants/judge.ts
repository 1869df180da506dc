// Checks a compose file against the binding's grants, so that a project reaches only what is granted (I11).
import { privateNetworkGrant, sharedNetworkGrant } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import type { ProjectGrant } from '@idunn/release';
import { type ComposeModel, unescaped } from '../../model.ts';
import { buildSecretFaults } from './build.ts';
import type { GrantNeed, TrackedAt } from './findings.ts';
import { isOnlyInternal, openedBy, type Publication, portNeeds, publicationOf, publicationsOf } from './ports.ts';
import { project } from './resources.ts';

const SERVICE_LIMIT = 128;
const ROOT: GrantNeed = { grant: 'root', because: 'containers may run as root, as they do under Docker' };

export interface Terms {
  readonly grants: readonly string[];
  readonly trackedAt: TrackedAt;
  /** Whether something else serves in this port's place, so that it is not published. */
  readonly isReplaced: (publication: Publication) => boolean;
}

export interface GrantJudgement {
  /** A copy of the model, as the grants let it run. */
  readonly model: ComposeModel;
  /** Sentences about what no grant allows. */
  readonly faults: readonly string[];
  readonly missing: readonly ProjectGrant[];
  /** The grants that the model uses, as the binding writes them. */
  readonly used: readonly string[];
  /** The granted ports, each with the address on which it listens. */
  readonly opened: readonly (Publication & { readonly isNarrowed: boolean })[];
  readonly unprotected: readonly string[];
  readonly bypassesRoute: boolean;
}

export function judgeModel(written: ComposeModel, { grants, trackedAt, isReplaced }: Terms): GrantJudgement {
  const findings = [ROOT, ...project(written, 'the project', trackedAt), ...buildSecretFaults(written)];
  const needs = findings
    .filter((finding) => 'grant' in finding)
    .filter(({ grant, isOptional }) => !isOptional || grants.includes(grant));
  const grantFor = ({ grant, alternatives = [] }: GrantNeed) =>
    [grant, ...alternatives].find((candidate) => grants.includes(candidate));
  const ports = publicationsOf(written)
    .filter((port) => port.published !== null && !isReplaced(port))
    .map((publication) => ({ asked: publication, open: openedBy(publication, grants) }));
  const missing = [
    ...needs.filter((need) => grantFor(need) === undefined).map(({ grant, because }) => ({ grant, because })),
    ...portNeeds(ports.flatMap(({ asked: publication, open }) => (open === null ? [publication] : []))),
  ];

  const count = Object.keys(written.services).length;
  return {
    model: asGranted(written, grants),
    faults: distinct([
      ...(count > SERVICE_LIMIT ? [`The project has ${count} services, and the limit is ${SERVICE_LIMIT}.`] : []),
      ...findings.flatMap((finding) => ('fault' in finding ? finding.fault : [])),
    ]),
    missing: [...Map.groupBy(missing, ({ grant }) => grant).values()].flatMap((duplicates) => duplicates.slice(0, 1)),
    used: distinct([...needs.map(grantFor), ...ports.map(({ open }) => open?.grant)]).toSorted(),
    opened: ports.flatMap(({ asked: publication, open }) =>
      open ? { ...publication, host: open.host, isNarrowed: open.host !== publication.host } : [],
    ),
    unprotected: distinct(needs.map(({ unprotected }) => unprotected)),
    bypassesRoute: ports.length > 0 || needs.some(({ bypassesRoute }) => bypassesRoute),
  };
}

const distinct = (texts: readonly (string | undefined)[]): string[] =>
  [...new Set(texts)].filter((text) => text !== undefined);

function asGranted(written: ComposeModel, grants: readonly string[]): ComposeModel {
  const model = structuredClone(written);
  for (const network of Object.values(model.networks ?? {})) {
    const name = unescaped(network.name ?? '');
    const isOwn = [sharedNetworkGrant(name), privateNetworkGrant(name)].some((grant) => grants.includes(grant));
    // The project gets its own network under this key. A shared network is joined beside that one.
    if (isOwn && name !== 'host') delete network.external;
  }
  for (const [name, service] of Object.entries(model.services)) {
    // Drop a provider service. It has no image, and Compose would run its program on the machine.
    if (service['provider'] !== undefined) delete model.services[name];
    service.ports &&= service.ports.flatMap((port) => {
      const publication = publicationOf(name, port);
      // Lower-case the protocol. Any port that is not exactly `tcp` is left to Docker, which would publish `TCP` too.
      const protocol = port.protocol !== undefined && { protocol: publication.protocol };
      if (publication.protocol === 'tcp') return publication.published === null ? [] : [{ ...port, ...protocol }];
      // A shared network that Idunn attaches would make Docker publish the port.
      if (isOnlyInternal(model, name)) return [];
      const open = publication.published === null ? null : openedBy(publication, grants);
      const address = open?.host !== publication.host && { host_ip: open?.host };
      return open === null ? [] : [{ ...port, ...protocol, published: String(publication.published), ...address }];
    });
  }
  return model;
}

const shellQuoted = (text: string): string =>
  /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

/** Names every fault, or else every missing grant with the command that gives them. */
export function whyRefused(target: string, { faults, missing }: GrantJudgement): Refusal | null {
  if (faults.length > 0) return refusal('compose-invalid', faults.map(capitalized).join(' '));
  if (missing.length === 0) return null;
  const reasons = missing.map(({ because }) => because).join('; ');
  const options = missing.map(({ grant }) => `--grant ${shellQuoted(grant)}`).join(' ');
  const narrower = missing.flatMap((need) => need.narrower ?? []);
  const loopbackHint =
    narrower.length === 0 ? '' : `To keep a port on this machine, grant ${narrower.join(' and ')} instead. `;
  const [network] = missing.flatMap(({ grant }) => /^external-network:(.+)/.exec(grant)?.[1] ?? []);
  const sharingHint = network
    ? `If another project creates ${network}, grant ${sharedNetworkGrant(network)} instead. `
    : '';
  return refusal('compose-not-granted', `The binding of ${target} does not grant this: ${reasons}.`, {
    remedy: `${loopbackHint}${sharingHint}If you trust the compose file, run idunn up ${target} ${options}`,
    detail: { grants: missing.map(({ grant }) => grant) },
  });
}

/** Capitalizes only a leading "the", because a sentence may also begin with a service's name, which keeps its case. */
const capitalized = (sentence: string): string => sentence.replace(/^the /, 'The ');
