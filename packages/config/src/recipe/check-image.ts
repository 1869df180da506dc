import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { fieldName, type Path } from '../document/path.ts';
import type { Sections } from '../document/sections.ts';
import { DOCKERFILE, dockerfileOf, IMAGE_ARTIFACT, IMAGE_LAYERS, programsAsked, type RecipeShape } from './schema.ts';

const OF_PACKAGED = ['artifact', 'path', 'interpreter', 'becomes', 'cwd'] as const;
const TAKEN = [
  ['step', DOCKERFILE],
  ['artifact', IMAGE_ARTIFACT],
] as const;

/** A service is either a packaged program or an image, and may have only the fields of its kind. */
export function checkImage(document: Document, recipe: Sections<RecipeShape>): readonly ConfigFault[] {
  const { service, artifact, state } = recipe;
  if (service === undefined) return [];
  const faults: ConfigFault[] = [];
  const not = (path: Path, why: string, code: ConfigFault['code'] = 'invalid-value'): void =>
    void faults.push(faultAt(document, path, code, `${fieldName(path)}${why}`));
  const { image } = service;
  state?.store.forEach(({ kind, path, mount }, index) => {
    const at = ['state', 'store', index, 'mount'];
    if (mount === undefined || image === undefined) return;
    if (kind !== 'files' || path.includes('/')) not(at, ': only a store of kind "files" without a slash in its path');
  });
  if (service.port !== undefined) {
    if (image === undefined) not(['service', 'port'], ': only a service with an image has it');
    else if (service.socket === true) not(['service', 'port'], ': a service has a port or a socket, not both');
    else if (service.protocol === undefined) not(['service', 'port'], ' needs service.protocol', 'missing-field');
  }
  if (image === undefined) {
    if (service.artifact === '') not(['service', 'artifact'], ' is missing', 'missing-field');
    if (service.entrypoint !== undefined) not(['service', 'entrypoint'], ': only a service with an image has it');
    return faults;
  }
  for (const field of OF_PACKAGED) {
    if (service[field])
      not(['service', field], ': an image brings its own program; entrypoint and args choose another');
  }
  for (const { at, ...task } of programsAsked(recipe).slice(1)) {
    const field = OF_PACKAGED.find((name) => name !== 'cwd' && task[name]);
    const how = 'a command in the image, as args = ["PROGRAM", …]';
    if (field !== undefined) not([...at, field], `: the service has an image, so write ${how}`);
    else if (task.args.length === 0) not([...at, 'args'], ` is missing: it is ${how}`, 'missing-field');
  }
  if (
    typeof image !== 'string' &&
    'artifact' in image &&
    artifact?.some(({ id, kind }) => id === image.artifact && kind === 'file') === false
  ) {
    not(['service', 'image'], `: no [[artifact]] of kind "file" has the id "${image.artifact}"`, 'undefined-reference');
  }
  const built = dockerfileOf(recipe);
  const taken = built?.seal === 'layers' ? [...TAKEN, ['artifact', IMAGE_LAYERS] as const] : TAKEN;
  for (const [list, id] of built === undefined ? [] : taken) {
    const index = recipe[list]?.findIndex((one) => one.id === id) ?? -1;
    if (index !== -1) not([list, index, 'id'], `: the build of the Dockerfile has the id "${id}"`, 'duplicate-name');
  }
  return faults;
}
