// Checks a compose file against the binding's grants. It gets nothing of the machine that is not granted (I11).
import { type Refusal, refusal } from '@idunn/kernel';
import type { ProjectGrant } from '@idunn/release';
import type { ComposeModel } from '../../model.ts';
import { buildSecretFaults } from './build.ts';
import type { GrantNeed, TrackedAt } from './findings.ts';
import { openedBy, type Publication, portNeeds, publicationOf, publicationsOf } from './ports.ts';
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
  const needs = findings.filter((one) => 'grant' in one);
  const grantFor = ({ grant, alternatives = [] }: GrantNeed) =>
    [grant, ...alternatives].find((one) => grants.includes(one));
  const ports = publicationsOf(written)
    .filter((one) => one.published !== null && !isReplaced(one))
    .map((asked) => ({ asked, open: openedBy(asked, grants) }));
  const missing = [
    ...needs.filter((need) => grantFor(need) === undefined).map(({ grant, because }) => ({ grant, because })),
    ...portNeeds(ports.flatMap(({ asked, open }) => (open === null ? [asked] : []))),
  ];
  const count = Object.keys(written.services).length;
  return {
    model: asGranted(written, grants),
    faults: distinct([
      ...(count > SERVICE_LIMIT ? [`The project has ${count} services, and the limit is ${SERVICE_LIMIT}.`] : []),
      ...findings.flatMap((one) => ('fault' in one ? one.fault : [])),
    ]),
    missing: [...Map.groupBy(missing, ({ grant }) => grant).values()].flatMap((same) => same.slice(0, 1)),
    used: distinct([...needs.map(grantFor), ...ports.map(({ open }) => open?.grant)]).toSorted(),
    opened: ports.flatMap(({ asked, open }) =>
      open ? { ...asked, host: open.host, isNarrowed: open.host !== asked.host } : [],
    ),
    unprotected: distinct(needs.map(({ unprotected }) => unprotected)),
    bypassesRoute: ports.length > 0 || needs.some(({ bypassesRoute }) => bypassesRoute),
  };
}

const distinct = (texts: readonly (string | undefined)[]): string[] =>
  [...new Set(texts)].filter((text) => text !== undefined);

function asGranted(written: ComposeModel, grants: readonly string[]): ComposeModel {
  const model = structuredClone(written);
  for (const [name, service] of Object.entries(model.services)) {
    // Drop a provider service. It has no image, and Compose would run its program on the machine.
    if (service['provider'] !== undefined) delete model.services[name];
    service.ports &&= service.ports.flatMap((port) => {
      const asked = publicationOf(name, port);
      // Lower-case the protocol. Any port that is not exactly `tcp` is left to Docker, which would publish `TCP` too.
      const protocol = port.protocol !== undefined && { protocol: asked.protocol };
      if (asked.protocol === 'tcp') return asked.published === null ? [] : [{ ...port, ...protocol }];
      const open = asked.published === null ? null : openedBy(asked, grants);
      const address = open?.host !== asked.host && { host_ip: open?.host };
      return open === null ? [] : [{ ...port, ...protocol, published: String(asked.published), ...address }];
    });
  }
  return model;
}

const asWord = (text: string): string => (/^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** Names every fault, or else every missing grant with the command that gives them. */
export function whyRefused(target: string, { faults, missing }: GrantJudgement): Refusal | null {
  if (faults.length > 0) return refusal('compose-invalid', faults.map(capitalized).join(' '));
  if (missing.length === 0) return null;
  const asked = missing.map(({ because }) => because).join('; ');
  const options = missing.map(({ grant }) => `--grant ${asWord(grant)}`).join(' ');
  const narrower = missing.flatMap((one) => one.narrower ?? []);
  const local =
    narrower.length === 0 ? '' : `To keep a port on this machine, grant ${narrower.join(' and ')} instead. `;
  return refusal('compose-not-granted', `The binding of ${target} does not grant this: ${asked}.`, {
    remedy: `${local}If you trust the compose file, run idunn up ${target} ${options}`,
    detail: { grants: missing.map(({ grant }) => grant) },
  });
}

/** Capitalizes only a leading "the", because a sentence may also begin with a service's name, which keeps its case. */
const capitalized = (sentence: string): string => sentence.replace(/^the /, 'The ');
