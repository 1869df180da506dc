import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { fieldName, type Path } from '../document/path.ts';
import type { Sections } from '../document/sections.ts';
import { DOCKERFILE, dockerfileOf, IMAGE_ARTIFACT, IMAGE_LAYERS, programsAsked, type RecipeShape } from './schema.ts';

const PACKAGED_FIELDS = ['artifact', 'path', 'interpreter', 'becomes', 'cwd'] as const;
const RESERVED_IDS = [
  ['step', DOCKERFILE],
  ['artifact', IMAGE_ARTIFACT],
] as const;

/** A service is either a packaged program or an image, and may have only the fields of its kind. */
export function checkImage(document: Document, recipe: Sections<RecipeShape>): readonly ConfigFault[] {
  const { service, artifact, state } = recipe;
  if (service === undefined) return [];
  const faults: ConfigFault[] = [];
  const addFault = (path: Path, why: string, code: ConfigFault['code'] = 'invalid-value'): void =>
    void faults.push(faultAt(document, path, code, `${fieldName(path)}${why}`));

  const { image } = service;
  state?.store.forEach(({ kind, path, mount }, index) => {
    const at = ['state', 'store', index, 'mount'];
    if (mount === undefined || image === undefined) return;
    if (kind !== 'files' || path.includes('/'))
      addFault(at, ': only a store of kind "files" without a slash in its path');
  });
  if (service.port !== undefined) {
    if (image === undefined) addFault(['service', 'port'], ': only a service with an image has it');
    else if (service.socket === true) addFault(['service', 'port'], ': a service has a port or a socket, not both');
    else if (service.protocol === undefined) addFault(['service', 'port'], ' needs service.protocol', 'missing-field');
  }

  if (image === undefined) {
    if (service.artifact === '') addFault(['service', 'artifact'], ' is missing', 'missing-field');
    if (service.entrypoint !== undefined) addFault(['service', 'entrypoint'], ': only a service with an image has it');
    return faults;
  }

  for (const field of PACKAGED_FIELDS) {
    if (service[field])
      addFault(['service', field], ': an image brings its own program; entrypoint and args choose another');
  }
  for (const { at, ...task } of programsAsked(recipe).slice(1)) {
    const field = PACKAGED_FIELDS.find((name) => name !== 'cwd' && task[name]);
    const how = 'a command in the image, as args = ["PROGRAM", …]';
    if (field !== undefined) addFault([...at, field], `: the service has an image, so write ${how}`);
    else if (task.args.length === 0) addFault([...at, 'args'], ` is missing: it is ${how}`, 'missing-field');
  }
  if (
    typeof image !== 'string' &&
    'artifact' in image &&
    artifact?.some(({ id, kind }) => id === image.artifact && kind === 'file') === false
  ) {
    addFault(
      ['service', 'image'],
      `: no [[artifact]] of kind "file" has the id "${image.artifact}"`,
      'undefined-reference',
    );
  }

  const dockerfile = dockerfileOf(recipe);
  const reserved =
    dockerfile?.seal === 'layers' ? [...RESERVED_IDS, ['artifact', IMAGE_LAYERS] as const] : RESERVED_IDS;
  for (const [list, id] of dockerfile === undefined ? [] : reserved) {
    const index = recipe[list]?.findIndex((entry) => entry.id === id) ?? -1;
    if (index !== -1)
      addFault([list, index, 'id'], `: the build of the Dockerfile has the id "${id}"`, 'duplicate-name');
  }
  return faults;
}
