import { placesOf } from '../declared/deployments.ts';
import type { Described } from '../declared/described.ts';
import type { FoundDockerfile } from '../declared/dockerfile.ts';
import { type ExistingDeployment, merged, serverOf } from '../declared/index.ts';
import type { DeclaredDeployment, DeploymentFile } from '../declared/model.ts';
import type { AnyProposal, Doubt } from '../model.ts';

/** What the repository declares about the app in its image. */
export interface Findings {
  readonly dockerfile: FoundDockerfile;
  readonly image: Described;
  /** The file that says how the image is run. */
  readonly service: DeploymentFile | null;
  /** What the files other than the Dockerfile say. */
  readonly declared: Omit<DeclaredDeployment, 'doubts'>;
}

export function findingsOf(
  { platform, files }: ExistingDeployment,
  dockerfile: FoundDockerfile,
  image: Described,
): Findings {
  // Beside a file that says how the image is run, a Procfile belongs to another deployment.
  const own = files.filter(({ file }) => platform === null || file !== 'Procfile');
  if (platform?.laptop === undefined) return { dockerfile, image, service: platform, declared: merged(own) };
  const places = placesOf(platform, dockerfile.path);
  return { dockerfile, image, service: places[0] ?? null, declared: merged([...files, ...places]) };
}

/** A server's compose file says how the image is run. */
export const isComposed = ({ service }: Findings): boolean =>
  service?.project !== undefined && service.file !== 'config/deploy.yml';

/** A declared command that does more than serve, and that a build by the stack could not take over. */
export function unusedStart({ start, processes }: DeclaredDeployment, { guesses }: AnyProposal): readonly Doubt[] {
  const doesMore = start !== null && start.where !== 'Procfile' && /&&|\b(?:uwsgi|supervisord)\b/.test(start.value);
  if (!doesMore || guesses.some(({ because }) => because.startsWith(`${start.where} starts`))) return [];
  const taken = processes.length > 0 ? 'the server and its workers' : 'the server';
  const what = `${start.where} starts ${start.value}, and what that runs besides ${taken} is not carried over`;
  return [{ what, remedy: 'Add its setup to [release_command] of the recipe, and each worker as a [[process]].' }];
}

/** The laptop's settings, and the services that nothing replaces. */
export function leftOut({ platform, files }: ExistingDeployment, hasPostgres: boolean): readonly Doubt[] {
  const isLaptop = platform?.laptop !== undefined;
  const services = [...(isLaptop ? [platform] : []), ...files].flatMap(({ file, others = [] }) => {
    const left = others.filter(({ image }) => !hasPostgres || serverOf(image) !== 'postgres');
    const names = left.map(({ name, image }) => `${name} (${image})`).join(', ');
    const what = `${file} also has ${names}, which Idunn does not run`;
    const remedy = 'Run those that the app needs yourself, and give it their addresses with idunn env set.';
    return left.length === 0 ? [] : { what, remedy, about: { servicesOf: file } };
  });
  if (!isLaptop || platform.volumes === undefined) return services;
  const what = `${platform.file} is for development (${platform.laptop}), so its commands and variables are not used`;
  const remedy = 'Give what production needs with idunn env set. If the server runs that file, name it with --compose.';
  return [{ what, remedy }, ...services];
}
