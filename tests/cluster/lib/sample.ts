import { readFileSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from './admin.ts';
import type { ClusterFleet } from './fleet.ts';
import { baseImage } from './images.ts';
import { visit } from './traffic.ts';

export interface SampleOptions {
  /** The default is `web`. */
  readonly target?: string;
  readonly replicas?: number;
  /** Builds the image from a Dockerfile, which needs `addPodman`. Otherwise it is the base image with an artifact. */
  readonly dockerfile?: boolean;
  /** More lines of `[service]` and of `[route]`. */
  readonly service?: string;
  readonly route?: string;
  /** More tables of the recipe and of the binding. */
  readonly recipe?: string;
  readonly binding?: string;
}

export interface SampleService {
  readonly target: string;
  /** For `fleet.edit`. */
  readonly recipeFile: string;
  /** Commits another build. sample.pl says what its name does. */
  commit(build: string): Promise<string>;
  /** Commits another build, deploys it, and throws unless it is admitted. */
  deploy(build: string): Promise<void>;
  bind(change: (text: string) => string): Promise<void>;
  /** Waits until the build answers through kube-proxy. Returns the Service's URL. */
  serves(build: string): Promise<string>;
}

/** Also the port of a pod whose recipe names none. */
export const SAMPLE_PORT = 8080;

/** The text of the program. Its argument is the port. */
export const sampleProgram = (build: string): string =>
  readFileSync(join(import.meta.dirname, 'sample.pl'), 'utf8').replace('BUILD_NAME', build);

const DOCKERFILE = 'FROM base:1\nCOPY serve.pl /app/\nCMD ["perl", "/app/serve.pl", "3000"]\n';

export function sampleRecipe(
  image: string,
  { target = 'web', dockerfile, service = '', recipe = '' }: SampleOptions,
): string {
  const program = dockerfile
    ? `[service]\nimage = { dockerfile = "${target}/Dockerfile", context = "${target}" }\nport = 3000`
    : `[[artifact]]
id = "app"
path = "${target}"
kind = "directory"
[service]
image = "${image}"
entrypoint = ["perl"]
args = ["{artifact:app}/serve.pl", "{endpoint-port}"]`;
  return `schema = "idunn.recipe/v1"
target = "${target}"
${program}
protocol = "http"
routed = true
${service}
[health]
kind = "http"
path = "/health"
${recipe}
`;
}

/** For an image that has the program already, and so is used as it is. */
export const wholeImageRecipe = (image: string, target: string): string =>
  sampleRecipe(image, { target }).replace(
    /\[\[artifact.*(?=protocol)/s,
    `[service]\nimage = "${image}"\nport = ${SAMPLE_PORT}\n`,
  );

export function sampleBinding(origin: string, commit: string, options: SampleOptions): string {
  const { target = 'web', replicas = 1, dockerfile, route = '', binding = '' } = options;
  return `schema = "idunn.binding/v1"
target = "${target}"
node = "prod"
replicas = ${replicas}
[source]
origin = "${origin}"
ref = "refs/heads/main"
minimum_revision = "${commit}"
recipe = "deployment/${target}.toml"
${dockerfile ? '[runner.dockerfile]\nkind = "dockerfile"\nregistries = ["docker.io"]' : ''}
[endpoint]
[route]
listen = { port = 80 }
${route}
${binding}
`;
}

/** Commits the build `one` of sample.pl and binds it to the cluster with default settings. It deploys nothing. */
export async function addSample(fleet: ClusterFleet, options: SampleOptions = {}): Promise<SampleService> {
  const { target = 'web' } = options;
  const [recipeFile, bindingFile] = [`deployment/${target}.toml`, join(fleet.directory, `bindings/${target}.toml`)];
  await mkdir(join(fleet.repository, target));
  const first = await fleet.commit({
    [`${target}/serve.pl`]: sampleProgram('one'),
    [`${target}/Dockerfile`]: DOCKERFILE,
    [recipeFile]: sampleRecipe(await baseImage(), options),
  });
  await writeFile(bindingFile, sampleBinding(fleet.repository, first, options));
  const commit = (build: string): Promise<string> => fleet.commit({ [`${target}/serve.pl`]: sampleProgram(build) });
  return {
    target,
    recipeFile,
    commit,
    async deploy(build) {
      await commit(build);
      const { outcome } = await fleet.up(target);
      if (outcome.outcome !== 'admitted') throw new Error(`${build} was not admitted: ${JSON.stringify(outcome)}`);
    },
    bind: async (change) => writeFile(bindingFile, change(await readFile(bindingFile, 'utf8'))),
    async serves(build) {
      const url = await fleet.namespace.serviceUrl(target);
      await eventually(
        () => visit(url, { timeoutMs: 2_000 }),
        ({ body }) => body.startsWith(`${build} `),
      );
      return url;
    },
  };
}
