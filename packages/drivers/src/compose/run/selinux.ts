// Labels the mounts of a project's own files, where Docker confines its containers by SELinux.
import { runToEnd } from '@idunn/kernel/programs';
import type { ComposeContext } from '../context.ts';
import { type ComposeModel, type ModelMount, unescaped } from '../model.ts';
import type { ProjectPlacement } from '../names.ts';
import { mapValues } from './services.ts';
import { below, pathsOf } from './storage.ts';

/** What Docker's option `z` gives a file. */
const SHARED_LABEL = 'system_u:object_r:container_file_t:s0';

const isOwn = (path: string, { data, privateDirectory }: ProjectPlacement): boolean =>
  [data, privateDirectory].some((root) => below(root, path) !== null);

/**
 * Docker labels a volume by itself, but a bind mount only on request. A path of the machine keeps its label, because
 * the machine's own programs depend on that. Pure.
 */
export function withSharedLabels(model: ComposeModel, placement: ProjectPlacement): ComposeModel {
  const labelled = (mount: ModelMount): ModelMount => {
    if (mount.type !== 'bind' || !isOwn(unescaped(mount.source ?? ''), placement)) return mount;
    // Only the older of Docker's two APIs for mounts takes a label, and Compose chooses that by `create_host_path`.
    return { ...mount, bind: { selinux: 'z', ...Object(mount['bind']), create_host_path: true } };
  };
  const services = mapValues(model.services, (one) =>
    one.volumes ? { ...one, volumes: one.volumes.map(labelled) } : one,
  );
  return { ...model, services };
}

/** The files of secrets and configs, for which Compose has no such option. Pure. */
export const ownSecretFiles = (model: ComposeModel, placement: ProjectPlacement): readonly string[] =>
  Object.values(model.services)
    .flatMap((service) => pathsOf(model, service))
    .flatMap(({ path, kind }) => (kind === 'file' && isOwn(path, placement) ? path : []));

/** Call it after the model's digests are made, so that a label replaces no container that runs. */
export async function labelMounts(
  context: ComposeContext,
  model: ComposeModel,
  placement: ProjectPlacement,
): Promise<ComposeModel> {
  const security = await context.engine.knownSecurity();
  if (!security.ok || !security.value.hasSelinux) return model;
  const files = ownSecretFiles(model, placement);
  if (files.length > 0) {
    const args = ['--no-dereference', SHARED_LABEL, '--', ...files];
    const { error } = await runToEnd('chcon', args, { env: { PATH: '/usr/bin:/bin', LC_ALL: 'C' } });
    if (error !== null) context.warn(`the files of secrets got no SELinux label: ${error.message}`, placement.target);
  }
  return withSharedLabels(model, placement);
}
