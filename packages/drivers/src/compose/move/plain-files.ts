// Generates the compose files that run a backup without Idunn. They name variables, but contain no values. Pure.
import { dirname, join, relative } from 'node:path';
import type { ProjectContract } from '@idunn/config';
import { type ComposeModel, escaped, type ModelMount, unescaped } from '../model.ts';
import { PLAIN_PATH } from '../names.ts';
import { TEMPLATE_ENV_FILE } from '../read/coolify/override.ts';
import type { CoolifyTemplate } from '../read/coolify/template.ts';
import { mapValues } from '../run/services.ts';
import { below, deviceOf, type Storage, uploadFile } from '../run/storage.ts';
import { loneServices } from './lone-services.ts';

export const SOURCE = 'source';
export const OVERRIDE_FILE = 'data.yaml';
export const TEMPLATE_FILE = 'coolify.yaml';

export interface PlacedProject {
  readonly contract: ProjectContract;
  readonly written: ComposeModel;
  /** The model as Idunn runs it at `storage.placement`. */
  readonly model: ComposeModel;
  readonly storage: Storage;
  /** The names of the variables in `.env`. */
  readonly defined: readonly string[];
}

/** The directory from which Compose resolves relative paths. It is relative to the folder of the generated files. */
const composeDirectory = ({ files }: ProjectContract): string => join(SOURCE, dirname(files[0] ?? ''));

/** The main compose file. Compose refuses to read it without `.env`, so nothing starts with empty passwords. */
export const mainFile = (target: string, contract: ProjectContract, envFiles: readonly string[]): object => ({
  // The suffix avoids a clash with the old project, whose stopped containers may still use the service's name.
  name: `${target}-plain`,
  include: [
    {
      path: [...contract.files.map((file) => join(SOURCE, file)), OVERRIDE_FILE].map(escaped),
      project_directory: escaped(composeDirectory(contract)),
      env_file: [...envFiles.map((file) => escaped(join(SOURCE, file))), '.env'],
    },
  ],
});

/** What plain Compose needs to run a template of Coolify's. */
export function templateFiles(
  { cleaned, override }: CoolifyTemplate,
  contract: ProjectContract,
): Record<string, string> {
  const dotEnv = relative(join('/', composeDirectory(contract)), '/.env');
  return {
    ...Object.fromEntries([...cleaned].map(([path, text]) => [join(SOURCE, path), text])),
    [TEMPLATE_FILE]: `${JSON.stringify(override, null, 2).replaceAll(TEMPLATE_ENV_FILE, dotEnv)}\n`,
  };
}

/** Points each mount to the backup's data, and pins each pulled image to the version that wrote the data. */
export function overrideFile(project: PlacedProject): object {
  const { contract, written, model, storage, defined } = project;
  const lone = loneServices(contract, defined);
  const services = mapValues(model.services, (service, name) => {
    const [writtenService, image] = [written.services[name], storage.images[name]];
    const volumes = (service.volumes ?? []).flatMap((mount) => mountOnBackup(project, mount));
    const port = contract.website?.service === name ? (contract.website.port ?? image?.ports[0]) : undefined;
    const needsPort =
      port !== undefined &&
      !writtenService?.network_mode &&
      !writtenService?.ports?.some((published) => published.target === port);
    return {
      ...lone[name],
      ...(image?.pulledAs && { image: image.pulledAs }),
      ...(writtenService?.['hostname'] === undefined && { hostname: service['hostname'] }),
      ...(needsPort && { ports: [`127.0.0.1::${port}`] }),
      ...(volumes.length > 0 && { volumes }),
    };
  });
  return { services };
}

/** The mount that points to the backup's data. The result is empty if the mount stays as it is written. */
function mountOnBackup({ contract, model, storage }: PlacedProject, mount: ModelMount): readonly ModelMount[] {
  const { type, source = '', target, read_only } = mount;
  const { placement, uploads } = storage;
  const path = type === 'bind' ? unescaped(source) : deviceOf(model.volumes?.[source] ?? {});
  const upload = [...uploads].find((file) => uploadFile(placement, ...file) === path)?.[0];
  const inData = upload === undefined ? path && below(placement.data, path) : join(PLAIN_PATH, SOURCE, upload);
  if (inData === null) return [];
  const { subpath = '' } = Object(mount['volume']) as { readonly subpath?: string };
  const from = relative(join('/', PLAIN_PATH, composeDirectory(contract)), join('/', inData, unescaped(subpath)));
  return [{ type: 'bind', source: escaped(`./${from}`), target, read_only }];
}

export const readme = (target: string, files: readonly string[]): string => `# ${target} without Idunn

Unpack the backup as root, with \`tar -xzpf FILE --numeric-owner\`. Then, in this folder:

    cp -r secrets/. .
    docker compose up -d

The backup holds no stored secret, except a file that a container may write.
\`secrets\` is a link into the memory of the server that took the backup.
Anywhere else, or after a boot, copy \`.env.example\` to \`.env\`, and fill in the empty values.
${files.map((file) => `You then also need your own ${join(SOURCE, file)}.\n`).join('')}
\`${SOURCE}\` holds the commit. \`${OVERRIDE_FILE}\` mounts the folders beside this one, and pins the pulled images.
If there is a folder \`images\`, no registry has those. Run \`docker load -i FILE\` for each, and write the id that it
prints as that service's \`image\` in \`${OVERRIDE_FILE}\`.
`;
