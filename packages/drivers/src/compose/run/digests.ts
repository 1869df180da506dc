// Decides which containers a new model keeps. Pure.
import { projectOf } from '@idunn/config';
import { type Digest, digestJson } from '@idunn/kernel';
import type { ComposeModel, ModelService } from '../model.ts';
import type { RunnableProject } from '../ports.ts';
import { isImplicit } from '../redis/volume.ts';
import type { ProjectContainer } from './engine-api.ts';
import { closureOf, countOf, joinedBy, lendersOf, mapValues, RUN_LABEL, without } from './services.ts';
import { filesNamedBy, pathsOf } from './storage.ts';
import { hasFixedAddress } from './subnets.ts';

export interface DigestInputs {
  readonly variables: Readonly<Record<string, string>>;
  /** A digest of what Git tracks at a mounted path; `null` if it tracks nothing there. */
  readonly contentAt: (path: string) => Digest | null;
}

/** The digest of a value. The round trip through JSON drops the fields that are `undefined`. */
export const digestOf = (value: unknown): Digest => digestJson(JSON.parse(JSON.stringify(value)));

/**
 * Labels each service with a digest of all that its containers are made from. `unscaled` is the model without the
 * binding's numbers of containers, so that a new number replaces none.
 */
export function withDigests(model: ComposeModel, inputs: DigestInputs, unscaled = model): ComposeModel {
  const ownDigests = mapValues(unscaled.services, (service) => ownDigest(model, withoutImplicit(service), inputs));
  const services = mapValues(model.services, (service, name) => {
    const followed = closureOf([name], (one) => replacedWith(model, one));
    const digest = digestOf([...followed].map((one) => ownDigests[one] ?? null));
    return { ...service, labels: { ...service.labels, [RUN_LABEL.digest]: digest } };
  });
  return { ...model, services };
}

/** A digest of the commit's files, and of all that the project's containers are made from. */
export const versionDigest = ({ launch, model }: Pick<RunnableProject, 'launch' | 'model'>): Digest =>
  digestOf([projectOf(launch)?.tree, mapValues(model.services, ({ labels }) => labels?.[RUN_LABEL.digest])]);

/** A container that an earlier version of Idunn started has no implicit volume. That alone must not replace it. */
function withoutImplicit(service: ModelService): ModelService {
  if (!service.volumes?.some(isImplicit)) return service;
  const volumes = service.volumes.filter((mount) => !isImplicit(mount));
  return volumes.length > 0 ? { ...service, volumes } : without(service, 'volumes');
}

function ownDigest(model: ComposeModel, service: ModelService, { variables, contentAt }: DigestInputs): Digest {
  const files = (['secrets', 'configs'] as const).flatMap((section) =>
    filesNamedBy(service, section).map((name) => model[section]?.[name]),
  );
  return digestOf({
    service: { ...without(service, 'depends_on'), labels: without(service.labels ?? {}, RUN_LABEL.needs) },
    networks: Object.keys(service.networks ?? {}).map((name) => model.networks?.[name]),
    volumes: (service.volumes ?? []).map(({ source = '' }) => model.volumes?.[source]),
    files: files.map((file) => [file, variables[String(file?.environment)]]),
    tracked: pathsOf(model, service).map(({ path }) => contentAt(path)),
  });
}

/**
 * The services whose replacement also replaces this service. They include dependencies without a fixed address, because
 * this service may have cached their old address.
 */
function replacedWith(model: ComposeModel, name: string): readonly string[] {
  const service = model.services[name] ?? {};
  const dependencies = Object.entries(service.depends_on ?? {}).flatMap(([other, { restart, condition }]) => {
    const moves = condition !== 'service_completed_successfully' && !hasFixedAddress(model, other);
    return restart === true || moves ? [other] : [];
  });
  return [...joinedBy(service), ...lendersOf(service), ...dependencies];
}

type Existing = Pick<ProjectContainer, 'service' | 'isRunning' | 'labels'>;

/** The containers that a model leaves running. */
export const stayingContainers = <Container extends Existing>(
  model: ComposeModel,
  containers: readonly Container[],
): readonly Container[] =>
  matchingContainers(
    model,
    containers.filter(({ isRunning }) => isRunning),
  );

/** The containers that match a model, as do those whose namespaces they join. Of too many, the first count. */
export function matchingContainers<Container extends Existing>(
  model: ComposeModel,
  containers: readonly Container[],
): readonly Container[] {
  const matching = (name: string): readonly Container[] => {
    const service = model.services[name];
    const isSame = (one: Existing): boolean =>
      one.service === name && one.labels[RUN_LABEL.digest] === service?.labels?.[RUN_LABEL.digest];
    return service === undefined ? [] : containers.filter(isSame).slice(0, countOf(service));
  };
  const withJoined = (name: string) => [...closureOf([name], (one) => joinedBy(model.services[one] ?? {}))];
  return Object.keys(model.services)
    .filter((name) => withJoined(name).every((one) => matching(one).length > 0))
    .flatMap(matching);
}
