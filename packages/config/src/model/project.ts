export { projectOf } from '@idunn/schemas/traits';

/** The artifacts of a Compose project: the commit's whole tree, and a JSON file that names each image by its id. */
export const PROJECT_ARTIFACTS = { tree: 'tree', images: 'images' } as const;

/** The fleet's copies of built images, and its notes on what it has put into the engine. */
export const projectImagesDirectory = (releases: string): string => `${releases}/.project-images`;

/** The one store of a Compose project. */
export const PROJECT_STORE = { id: 'data', kind: 'files', path: 'data' } as const;
