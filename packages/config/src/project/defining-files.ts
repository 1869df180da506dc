interface NamesFiles {
  readonly source: { readonly recipe: string };
  readonly compose?:
    | { readonly files?: readonly string[] | undefined; readonly dockerfile?: string | undefined }
    | undefined;
}

/** The files that Compose may take if a binding names none. */
const USUAL_FILES = ['compose', 'docker-compose'].flatMap((name) =>
  ['yaml', 'yml', 'override.yaml', 'override.yml'].map((ending) => `${name}.${ending}`),
);

/** The files of a repository that say how a service runs: its recipe, its compose files, or its lone Dockerfile. */
export function definingFilesOf({ source, compose }: NamesFiles): readonly string[] {
  if (compose === undefined) return [source.recipe];
  return compose.files ?? (compose.dockerfile === undefined ? USUAL_FILES : [compose.dockerfile]);
}
