// I11: takes out of a branch's model whatever would need a grant. Only listed keys stay. Pure.
import { resolve } from 'node:path';
import { type ComposeModel, escaped, type ModelFile, type ModelMount, type ModelService, unescaped } from '../model.ts';
import { placeOfPath } from '../names.ts';
import { pathFindings } from '../read/grants/findings.ts';
import { countOf, deployOf, mapValues, without } from '../run/services.ts';
import { bound, deviceOf, type Resource } from '../run/storage.ts';
import { isolateService, picked } from '../trial/isolate-service.ts';

/** Every project needs the grant `root`. A preview's containers still do not run as the machine's root. */
export const PREVIEW_GRANTS: readonly string[] = ['root'];

const ALLOWED_BUILD_KEYS = [
  'context',
  'dockerfile',
  'dockerfile_inline',
  'target',
  'args',
  'tags',
  'additional_contexts',
];
/**
 * The keys that a rehearsal keeps but a preview loses. With them, a branch could take resources from production, or
 * delay its own removal.
 */
const UNFAIR_KEYS = 'cpu_period cpu_quota cpuset group_add mem_swappiness stop_grace_period sysctls ulimits'.split(' ');

type Files = Readonly<Record<'secrets' | 'configs', Record<string, ModelFile>>>;

const isHostPath = (path: string): boolean => placeOfPath(resolve('/', path)).kind === 'host';

export function withoutGrants(written: ComposeModel): ComposeModel {
  const files = { secrets: confineFiles(written.secrets), configs: confineFiles(written.configs) };
  const services = Object.entries(written.services).filter(([, service]) => service['provider'] === undefined);
  return {
    name: written.name,
    services: mapValues(Object.fromEntries(services), (service) => confineService(service, files)),
    // A preview gets only one network, so that it cannot use up the subnets that production needs.
    networks: { default: {} },
    volumes: mapValues(written.volumes, confineVolume),
    ...files,
  };
}

function confineService(service: ModelService, files: Files): ModelService {
  const isolated = isolateService(service, { labels: {}, hasNetwork: false, hostNetwork: null });
  const aliases = Object.values(isolated.networks ?? {}).flatMap((options) => options?.aliases ?? []);
  const allowedUses = (section: keyof Files): readonly object[] =>
    ((service[section] ?? []) as readonly { source: string }[]).filter(({ source }) =>
      Object.hasOwn(files[section], source),
    );
  const policy = picked(deployOf(service), (key) => key === 'restart_policy');
  return {
    ...without(isolated, ...UNFAIR_KEYS, 'scale'),
    ...(isolated.networks && { networks: { default: { aliases: [...new Set(aliases)] } } }),
    ...(service.container_name && { container_name: service.container_name }),
    ...(service.build && { build: picked(service.build, (key) => ALLOWED_BUILD_KEYS.includes(key)) }),
    deploy: { ...deployOf(isolated), ...policy, replicas: Math.min(1, countOf(service)) },
    volumes: (service.volumes ?? []).flatMap(confineMount),
    secrets: allowedUses('secrets'),
    configs: allowedUses('configs'),
  };
}

/** Keeps only mounts that reach nothing outside the preview. An `image` mount could expose any image in Docker. */
function confineMount(mount: ModelMount): readonly ModelMount[] {
  const { type, source = '', target, read_only: isReadOnly = false } = mount;
  if (type === 'volume' || type === 'tmpfs') return [mount];
  if (type !== 'bind') return [];
  if (!isHostPath(unescaped(source))) return [{ type, source, target, read_only: isReadOnly }];
  const holdsData = pathFindings(source, '', !isReadOnly, () => 'untracked').some(
    (finding) => 'unprotected' in finding,
  );
  // A host directory with data becomes an empty volume. A preview must not inspect the machine, so a name with an
  // extension is taken for a file.
  return holdsData && !/[^/]\.\w{2,}$/.test(target) ? [{ type: 'volume', target }] : [];
}

function confineVolume(volume: Resource): Resource {
  const device = deviceOf(volume);
  return device === null || isHostPath(device) ? {} : bound(escaped(device));
}

function confineFiles(files: ComposeModel['secrets'] = {}): Record<string, ModelFile> {
  const allowed = Object.entries(files).filter(
    ([, { external, file }]) => !external && (file === undefined || !isHostPath(unescaped(file))),
  );
  const isSource = (key: string): boolean => ['file', 'environment', 'content'].includes(key);
  return mapValues(Object.fromEntries(allowed), (file) => picked(file, isSource));
}
