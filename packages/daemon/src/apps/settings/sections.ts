// Which settings a service has, and which of them a form may change. Pure.
import type { SettingsSection } from '@idunn/client';
import {
  type Binding,
  isClusterBinding,
  isFromGit,
  isStaticBinding,
  PUSHED_ORIGIN,
  placesOfBinding,
  refusedCell,
  runtimeHas,
} from '@idunn/config';
import { machineReach } from '../../access/page/machine-reach.ts';
import { MACHINE } from '../../hosts/machine.ts';
import { hasNoRepository } from '../project-binding/stage.ts';

export function sectionsOf(binding: Binding): SettingsSection[] {
  const { source, route, state } = binding;
  if (binding.preview_of !== undefined) return [];
  const [hasCommits, isWeb] = [isFromGit(source) && !hasNoRepository(binding), route?.protocol === 'http'];
  const has: Record<SettingsSection, boolean> = {
    repository: hasCommits,
    deployOnPush: hasCommits,
    watchPaths: hasCommits,
    previews: hasCommits && isWeb && (binding.part_of ?? binding.staging_of) === undefined,
    limits: !isStaticBinding(binding),
    replicas: runtimeHas(binding.workload, 'scales-process-types'),
    canary: route !== undefined && !isStaticBinding(binding),
    healthPath: isWeb && !isStaticBinding(binding),
    // A server has no backup settings, because its app's backups contain its data.
    backups: state !== undefined && source.server === undefined,
    compress: isWeb && route?.driver === 'router' && !isClusterBinding(binding),
  };
  return (Object.keys(has) as SettingsSection[]).filter((section) => has[section]);
}

export function whyNoSection(binding: Binding, section: SettingsSection): string {
  const needsPushes = ['deployOnPush', 'watchPaths', 'previews'].includes(section);
  return needsPushes && hasNoRepository(binding)
    ? `${binding.target} has no repository, so no push can deploy it.`
    : `${binding.target} has no setting ${section}.`;
}

/**
 * Whether new code in this service could reach the machine. Whoever chooses the repository chooses the code that uses
 * the binding's grants (I11).
 */
export function hasServerAccess(binding: Binding, isRootDaemon: boolean): boolean {
  // An agent may be root although the daemon is not.
  const isRoot = isRootDaemon || binding.node !== MACHINE;
  return machineReach({ binding, isRoot, withNewCode: true }).length > 0;
}

const NO_REPOSITORY = 'Connect a repository first.';

/** `connects`: the same request connects a repository. */
export function lockedSections(binding: Binding, isRootDaemon: boolean, connects = false): Record<string, string> {
  const { target, source } = binding;
  const locked: Record<string, string> = {};
  if (source.origin === PUSHED_ORIGIN && !connects) {
    locked['deployOnPush'] = NO_REPOSITORY;
    locked['watchPaths'] = NO_REPOSITORY;
    locked['previews'] = NO_REPOSITORY;
  }
  if (source.selection !== 'ref-head' || binding.prebuilt !== undefined)
    locked['deployOnPush'] = 'This app deploys only commits that are pinned, signed or built elsewhere.';
  if (refusedCell('previews', placesOfBinding(binding)) !== null)
    locked['previews'] = 'Previews work only for apps on the main server, outside regions and clusters.';
  if (hasServerAccess(binding, isRootDaemon)) {
    const command = `\`idunn edit ${target}\``;
    locked['repository'] =
      `This app has access to the server. Set \`origin\` and \`ref\` of its source with ${command}.`;
  }
  return locked;
}
