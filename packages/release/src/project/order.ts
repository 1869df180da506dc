import {
  type Binding,
  boundJobsOf,
  type ComposeBinding,
  compileSecrets,
  copiedFolders,
  excludedStorage,
  isClosedStaging,
  isProtected,
  isSecretReference,
  type LaunchPart,
  launchValue,
  listenAddresses,
  PULL_REF,
} from '@idunn/config';
import type { ProjectOrder } from '../ports/project-port.ts';

/** Extracts from a binding the settings that are needed to read its Compose project. */
export function projectOrder(binding: Binding, compose: ComposeBinding): ProjectOrder {
  const { target, environment, secret } = binding;
  const { files = [], dockerfile, profiles, website, grants, untracked } = compose;
  const [service, port] = website?.split(':') ?? [];
  const uploaded = new Set(Object.values(untracked).flatMap((file) => ('secret' in file ? file.secret : [])));
  const limits = [binding.limits, ...Object.values(compose.limits ?? {})];
  const boundLimits = [
    ...(limits.some((one) => one.memory_bytes !== undefined) ? (['memory'] as const) : []),
    ...(limits.some((one) => one.cpu_millis !== undefined) ? (['CPU'] as const) : []),
  ];
  const jobServices = [...new Set(boundJobsOf(binding)?.map(({ processType }) => processType))].toSorted();
  return {
    target,
    files,
    ...(dockerfile !== undefined && { dockerfile }),
    ...(compose.servers && { servers: compose.servers }),
    profiles,
    ...(jobServices.length > 0 && { jobServices }),
    ...(compose.leave_out && { leftOut: compose.leave_out }),
    untracked: Object.fromEntries(
      Object.entries(untracked).map(([path, file]) => [path, 'secret' in file ? file : { variables: file }]),
    ),
    website: service === undefined ? null : { service, port: port === undefined ? null : Number(port) },
    ...(compose.websites && {
      websites: furtherWebsites(compose.websites),
      protectedWebsites: protectedAmong(compose.websites),
    }),
    ...((compose.replicas !== undefined || binding.replicas > 1) && {
      scale: {
        counts: compose.replicas ?? {},
        main: binding.replicas,
        sharedWriters: binding.state?.shared_writers === true,
      },
    }),
    routeAddresses: listenAddresses(binding),
    grants,
    ...storageOf(binding, grants),
    ...(compose.other_ports === 'closed' && { closesOtherPorts: true }),
    ...(compose.public_images === true && { publicImages: true }),
    ...(compose.take_over !== undefined && binding.preview_of === undefined && { takeOver: compose.take_over }),
    ...(binding.preview_of !== undefined && { isPreview: true }),
    ...(binding.preview_of !== undefined && PULL_REF.test(binding.source.ref) && { mayBeFork: true }),
    ...(boundLimits.length > 0 && { boundLimits }),
    ...(binding.staging_of !== undefined && { isStaging: true }),
    ...(isClosedStaging(binding) && { noWayOut: true }),
    environment: Object.fromEntries(
      Object.entries(environment).flatMap(([name, value]) => {
        if (isSecretReference(value)) return [];
        const word =
          typeof value === 'object' && 'text' in value ? { literal: value.text } : launchValue(value, binding);
        return [[name, ('parts' in word ? word.parts : [word]).map(textOf).join('')]];
      }),
    ),
    secrets: compileSecrets(binding, environment, [...uploaded]),
    generated: Object.keys(secret).filter((name) => secret[name]?.generate === true),
  };
}

const WRITES_OUTSIDE = /^(?:host-path:(?!.*:ro$)|external-volume:|volume-(?:driver|mount):|container:)/;

function storageOf(binding: Binding, grants: readonly string[]): Pick<ProjectOrder, 'storage'> {
  if (binding.state === undefined || !grants.some((grant) => WRITES_OUTSIDE.test(grant))) return {};
  const { root, backup_root: backupRoot, folders } = binding.state;
  const chosen = { excluded: excludedStorage(binding), included: copiedFolders(folders) };
  return { storage: { root, ...(backupRoot !== undefined && { backupRoot }), ...chosen } };
}

/**
 * Planning reads the files before it binds the providers, and `${NAME:?}` needs a value even then. So a placeholder
 * gets a stand-in that is valid as a host, a port and a password. The build and the start get the plan's values.
 */
const textOf = (part: LaunchPart): string => ('literal' in part ? part.literal : '1');

function furtherWebsites(websites: NonNullable<ComposeBinding['websites']>): NonNullable<ProjectOrder['websites']> {
  return Object.fromEntries(
    Object.entries(websites).map(([name, { to, health }]) => {
      const [service = '', port] = to.split(':');
      return [name, { service, port: Number(port), ...(health !== undefined && { health }) }];
    }),
  );
}

function protectedAmong(websites: NonNullable<ComposeBinding['websites']>): readonly string[] {
  return Object.entries(websites).flatMap(([name, website]) => (isProtected(website) ? name : []));
}
