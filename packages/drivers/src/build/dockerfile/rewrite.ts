import {
  assignments,
  type BuildStage,
  type Dockerfile,
  DockerfileFault,
  expand,
  expandWords,
  type FromSource,
  type Instruction,
  imageName,
  jsonWords,
  type Variables,
} from '@idunn/kernel/dockerfile';
import { type BaseImage, FRONTENDS } from './base-images.ts';
import type { Builder } from './builder.ts';
import { checkFetching, flagsOf, type PreviewRules, variableFor } from './flags.ts';
import { shortHash } from './layers.ts';

export interface RewriteContext {
  /** The checked base images, by `ImageName.reference`. */
  readonly images: ReadonlyMap<string, BaseImage>;
  readonly args: Variables;
  /** Added to every stage. They give the target its own layer cache, and make its layers findable. */
  readonly labels: Readonly<Record<string, string>>;
  /** Separates one target's cache mounts from another's. */
  readonly cacheScope: string;
  readonly hasHostNetwork: boolean;
  /** The runner's variables, which a secret mount may name. */
  readonly given?: Variables;
  readonly builder: Builder;
  /** The pinned image with which BuildKit reads the file. */
  readonly frontend?: string | null;
  readonly keepsLinks?: boolean;
  /** Whether the builder can `COPY` a here-document. */
  readonly hasHeredocs?: boolean;
  readonly preview?: PreviewRules;
}

export interface Rewritten {
  readonly text: string;
  /** Files to add to the context, by name: the here-documents of `COPY`. */
  readonly files: ReadonlyMap<string, string>;
  /** The values of the declared build arguments. */
  readonly args: Variables;
  /** The values of the secret mounts, by id. */
  readonly secrets: Variables;
}

interface Scope {
  readonly environment: Map<string, string>;
  /** The values of the stage's `ARG`s. `declarations` has their lines. A stage built on this one inherits both. */
  readonly declared: Map<string, string>;
  readonly declarations: string[];
  shell: readonly string[];
}

const PLATFORM = /^(?:BUILD|TARGET)(?:PLATFORM|OS|ARCH)$/;
/** The stage that holds the here-documents of `COPY`. */
const HEREDOCS = 'idunn.heredocs';

/**
 * Produces the Dockerfile for the engine: one instruction per line, and every image pinned by digest. The engine never
 * reads the repository's own text, so it cannot find an image that Idunn has not checked (I11). Here-documents are
 * converted to forms that older engines support. Throws a `DockerfileFault`.
 */
export function rewrite(dockerfile: Dockerfile, context: RewriteContext): Rewritten {
  const { syntax, globals, preamble, stages, wanted } = dockerfile;
  if (syntax !== null && !FRONTENDS.includes(imageName(syntax)?.repository ?? '')) {
    throw new DockerfileFault(
      1,
      `# syntax=${syntax} would run that image as the builder; only docker/dockerfile works`,
    );
  }

  const lines: string[] = [];
  const [files, args, scopes] = [new Map<string, string>(), new Map<string, string>(), new Map<BuildStage, Scope>()];
  const secrets = new Map<string, string>();
  for (const [name, value] of globals) if (context.args.has(name)) args.set(name, value);
  const nameOf = (origin: FromSource): string => {
    if (origin.kind === 'image') return imageOf(origin, context).pinned;
    return origin.kind === 'stage' ? `idunn-${origin.stage.name}` : 'scratch';
  };
  const labels = Object.entries(context.labels).map(([name, value]) => `${name}=${value}`);

  for (const stage of stages) {
    const { from, base } = stage;
    checkPlatform(from, globals);
    const scope = scopeOf(base, scopes, context);
    scopes.set(stage, scope);
    const { declared, declarations } = scope;
    lines.push(`FROM ${nameOf(base)} AS ${nameOf({ kind: 'stage', stage })}`, `LABEL ${labels.join(' ')}`);
    // BuildKit's cache ignores labels but not arguments, so scope the cache with an argument.
    if (context.builder !== 'podman') lines.push(`ARG IDUNN_CACHE=${context.cacheScope}`);
    // Repeat the inherited `ARG` lines, because only BuildKit passes them to a child stage itself.
    if (context.builder !== 'buildkit') lines.push(...declarations);
    lines.push(...(context.preview?.variables ?? []).map((name) => `ARG ${name}`));
    for (const one of stage.instructions) {
      // Drop the last stage's ONBUILD triggers. Nothing is built on that stage.
      if (one.keyword === 'ONBUILD' && stage === wanted) continue;
      // Drop a preview's labels. With them, a branch could save its layers from removal, or disguise its build's
      // containers as production's (I11).
      if (context.preview && /^(?:ONBUILD )?LABEL\b/i.test(`${one.keyword} ${one.text}`)) continue;

      const variables = new Map([...declared, ...scope.environment]);
      for (const [name, value] of ['ARG', 'ENV'].includes(one.keyword) ? assignments(one, variables) : []) {
        const given = context.args.get(name) ?? (value === null ? globals.get(name) : undefined);
        if (one.keyword === 'ENV') scope.environment.set(name, value ?? '');
        else declared.set(name, given ?? value ?? '');
        // Docker's classic builder does not set the platform arguments itself.
        const isPassed = one.keyword === 'ARG' && (context.args.has(name) || PLATFORM.test(name));
        if (isPassed && given !== undefined) args.set(name, given);
      }
      if (one.keyword === 'ARG') declarations.push(`ARG ${one.text}`);
      if (one.keyword === 'SHELL') scope.shell = jsonWords(one.text) ?? scope.shell;

      checkFetching(one, context.hasHostNetwork);
      const source = (written: string): string => {
        const origin = stage.sources.get(written);
        if (origin === undefined) throw new DockerfileFault(one.line, `write from=${written} without quotes`);
        return nameOf(origin);
      };
      const exported: string[] = [];
      const takeSecret = (id: string, variable?: { readonly name: string; readonly file: string }): boolean => {
        const value = context.given?.get(id) ?? context.given?.get(variableFor(id));
        if (value === undefined) return false;
        if (variable) exported.push(`export ${variable.name}="$(cat '${variable.file}')"`);
        secrets.set(id, value);
        return true;
      };

      const isFromStage = context.hasHeredocs && one.keyword !== 'RUN' && one.heredocs.length > 0;
      const keyword = isFromStage ? `COPY --from=${HEREDOCS}` : one.keyword;
      const head = [keyword, ...flagsOf(one, { ...context, variables, source, takeSecret })].join(' ');
      const texts =
        one.keyword === 'RUN'
          ? [withExports(exported, runText(one, scope.shell), scope.shell)]
          : instructionTexts(one, variables, files);
      lines.push(...texts.map((text) => `${head} ${text}`));
    }
  }

  // I11: BUILDKIT_SYNTAX selects the builder, and related arguments select its caches and network.
  const reserved = [...args.keys()].find((name) => name.startsWith('BUILDKIT_') && name !== 'BUILDKIT_INLINE_CACHE');
  if (reserved !== undefined) throw new DockerfileFault(1, `the build argument ${reserved} is not supported`);
  const text = [
    ...(context.frontend ? [`# syntax=${context.frontend}`] : []),
    ...(dockerfile.escape === '`' ? ['# escape=`'] : []),
    ...preamble.map((one) => `ARG ${one.text}`),
    ...(context.hasHeredocs && files.size > 0 ? heredocStage(files) : []),
    ...lines,
    '',
  ].join('\n');
  return { text, files: context.hasHeredocs ? new Map() : files, args, secrets };
}

/**
 * Puts the here-documents into their own stage, which keeps them out of the context and out of `COPY . .`. Their text
 * cannot become an instruction (I11). Each ends at a delimiter made from its own hash, which it cannot contain. A
 * frontend that lacks here-documents already fails at the first one, which is empty.
 */
function heredocStage(files: Variables): readonly string[] {
  const copy = ([name, body]: readonly [string, string]): string => {
    const end = `END_${shortHash(body)}`;
    return `COPY <<"${end}" /${name}\n${body}${end}`;
  };
  return [`FROM scratch AS ${HEREDOCS}`, copy(['empty', '']), ...[...files].map(copy)];
}

function imageOf({ image }: Extract<FromSource, { kind: 'image' }>, { images }: RewriteContext): BaseImage {
  const checked = images.get(image.reference);
  if (checked === undefined) throw new TypeError(`an unchecked image: ${image.reference}`);
  return checked;
}

function scopeOf(base: FromSource, scopes: ReadonlyMap<BuildStage, Scope>, context: RewriteContext): Scope {
  const earlier = base.kind === 'stage' ? scopes.get(base.stage) : undefined;
  const inherited = base.kind === 'image' ? imageOf(base, context) : earlier;
  return {
    environment: new Map(inherited?.environment),
    declared: new Map(earlier?.declared),
    declarations: [...(earlier?.declarations ?? [])],
    shell: inherited?.shell ?? ['/bin/sh', '-c'],
  };
}

function checkPlatform({ flags, line }: Instruction, globals: Variables): void {
  const host = globals.get('BUILDPLATFORM') ?? '';
  for (const { name, value } of flags) {
    const [platform = ''] = expandWords(value, globals, line);
    if (name === 'platform' && `${platform || host}/`.replace('x86_64', 'amd64').startsWith(`${host}/`)) continue;
    throw new DockerfileFault(line, `FROM --${name}=${platform}: Idunn builds only for this machine, which is ${host}`);
  }
}

/** The text of a `RUN`. One with here-documents is converted to the JSON form, which older engines support. */
function runText({ text, heredocs }: Instruction, shell: readonly string[]): string {
  const [first] = heredocs;
  if (first === undefined) return text;
  if (!/^<<-?\s*\S+$/.test(text)) {
    return JSON.stringify([...shell, [text, ...heredocs.map(({ name, body }) => body + name)].join('\n')]);
  }
  if (!first.body.startsWith('#!')) return JSON.stringify([...shell, first.body]);
  const run = 'f=/dev/shm/script; printf %s "$1" >$f; exec $(head -n 1 $f | cut -c 3-) $f';
  return JSON.stringify(['/bin/sh', '-c', run, 'sh', first.body]);
}

/** Wraps the text of a `RUN` in a shell that first runs these `export` commands. */
function withExports(exported: readonly string[], text: string, shell: readonly string[]): string {
  if (exported.length === 0) return text;
  const words = jsonWords(text) ?? [...shell, text];
  return JSON.stringify(['/bin/sh', '-c', `${exported.join('; ')}; exec "$@"`, 'sh', ...words]);
}

/** The text of any instruction except `RUN`. A `COPY` of several here-documents becomes one `COPY` per document. */
function instructionTexts(
  { keyword, text, heredocs, line }: Instruction,
  variables: Variables,
  files: Map<string, string>,
): string[] {
  if (heredocs.length === 0) return [keyword === 'COPY' || keyword === 'ADD' ? intoDirectory(text) : text];
  const [, destination] = /^(?:<<-?\s*\S+\s+)+(\S+)$/.exec(text) ?? [];
  if (destination === undefined) throw new DockerfileFault(line, 'copy here-documents and files in separate lines');
  return heredocs.map(({ name, body, expands }) => {
    const file = `.idunn-heredoc-${files.size}/${name}`;
    files.set(file, expands ? expand(body, variables, line) : body);
    return `${file} ${destination}`;
  });
}

/** Docker's classic builder copies several files only to a destination that ends with a slash. BuildKit needs none. */
function intoDirectory(text: string): string {
  const listed = jsonWords(text);
  const words = listed ?? text.replaceAll(/"[^"]*"|'[^']*'|\$\{[^}]*\}|\\ /g, '_').split(/\s+/);
  const destination = words.at(-1) ?? '';
  if (destination.endsWith('/') || (destination !== '.' && words.length <= 2)) return text;
  return listed === null ? `${text}/` : JSON.stringify([...listed.slice(0, -1), `${destination}/`]);
}
