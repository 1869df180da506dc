import type { ServiceWishes } from '@idunn/client';
import { faultsOf, parseBinding } from '@idunn/config';
import { isRootUser } from '@idunn/drivers';
import {
  DAILY_BACKUPS,
  dataDirectoryOf,
  imageBindingText,
  imageServiceOf,
  nameOfImage,
  readEngine,
  registrySecretOf,
  shortened,
  stateRootOf,
  uniqueUser,
} from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { subcode } from '@idunn/kernel/messages';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { machineAccess, readImage } from '../../deploy/registry/images.ts';
import { inForm } from './access.ts';
import type { ReadSource } from './examine.ts';
import { projectOfImage } from './image-project.ts';
import { withVariables } from './variables.ts';

const invalid = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('request-invalid', reason, { remedy }));

/**
 * Reads an image in its registry, and drafts the same binding as `idunn up --image`. The binding maps the container's
 * root user, and mounts nothing.
 */
export async function draftImage(
  { context: { fleet, machine }, drivers }: Readonly<{ context: DaemonContext; drivers: Pick<Drivers, 'hosts'> }>,
  wishes: ServiceWishes,
  port: number,
  signal: AbortSignal,
): Promise<Outcome<ReadSource>> {
  const { origin: image, target = nameOfImage(image).replaceAll(/[._]+/g, '-'), login, health, start: args } = wishes;
  if (login && login.user === undefined) return invalid('A registry’s token needs its user.', 'Fill in “User name”.');
  const { engine } = await readEngine(
    { tracked: ['Dockerfile'] },
    fleet.directory,
    (name) => machine.account.environment[name],
  );
  if (!engine?.answers) {
    const remedy = 'Install Podman or Docker on the machine: docs/guides/containers.md.';
    return refused(
      refusal('service-program-missing', `An image needs Podman or Docker, and neither answers at ${engine?.socket}.`, {
        remedy,
      }),
    );
  }

  const access = { ...machineAccess(fleet.last.fleet, machine.account), signal };
  const read = await readImage(
    image,
    { ...access, ...(login && { pair: `${login.user}:${login.token}` }) },
    machine.timers,
  );
  if (!read.ok) return refused(inForm(read.refusal));

  const facts = read.value;
  const service = imageServiceOf(
    facts,
    { ...wishes.image, image, health, registryUser: login?.user },
    'port' in wishes,
  );
  const containerPort = service.port ?? facts.port;
  if (service.protocol !== null && containerPort === null) {
    const reason = `The image does not tell which port to serve. It has ${facts.ports.join(', ') || 'none'}.`;
    const remedy = 'Fill in “Container port”.';
    return refused(refusal('request-invalid', reason, { remedy, detail: subcode('no-container-port') }));
  }

  const users = machine.user.uid === 0 ? [uniqueUser(fleet.directory, target)] : [];
  const stateRoot = stateRootOf(await dataDirectoryOf(fleet.directory, machine.user.uid === 0), target);
  const binding = withVariables(
    shortened(imageBindingText({ ...service, target, args }, { stateRoot, port, users })),
    wishes.variables,
  );
  const parsed = parseBinding(binding, `${target}.toml`);

  const volumes = [...new Set([...facts.volumes, ...service.volumes])];
  const volumeList = volumes.join(', ');
  const needsRoot = engine.mapsIds === false && isRootUser(facts.user);
  // Idunn offers a pasted project instead only if the request has no registry login, TCP route or chosen port, because
  // such a project supports none of them.
  const fitsProject = parsed.ok && login === undefined && service.protocol !== 'tcp' && wishes.port === undefined;
  const isProject = needsRoot && fitsProject && (await drivers.hosts.local.tryProjects()).kind === 'usable';
  const rootDoubt = {
    what: 'The image starts as root, which needs your permission on this server',
    remedy: `Its first deployment will stop for that. Then run idunn up ${target} --allow-root.`,
  };

  const grants = {
    Image: image,
    Data: volumeList
      ? `keeps ${volumeList}, and backs it up ${DAILY_BACKUPS}`
      : 'none: name a directory to keep in “Volumes”',
    Port: service.protocol === null ? 'none: the image names no port' : `${containerPort} of the container`,
  };
  return ok({
    target,
    binding,
    users,
    ref: image,
    commit: '',
    recipe: { path: '', text: '', committed: false },
    guesses: [],
    doubts: needsRoot ? [rootDoubt] : [],
    ...(isProject && { asProject: projectOfImage({ image, args, volumes, port: containerPort }) }),
    missing: [],
    grants: Object.entries(grants).map(([what, value]) => ({ what, value })),
    directories: service.isStateless ? [] : [stateRoot],
    faults: parsed.ok ? [] : faultsOf(parsed.refusal),
    secrets: login ? { [registrySecretOf(image)]: login.token } : {},
    sourceLine: '\nimage = ',
  });
}
