// Warns when a tool will run in another version than the repository asks for. `init` copies a version into the recipe
// only once, so the repository's version files may have changed since.
import { posix } from 'node:path';
import { type Binding, hostProgramsOf, type PinnedTool, programsAsked, type Recipe } from '@idunn/config';
import { TOOL_NAMES, TOOL_PROGRAMS, type ToolName } from '@idunn/kernel';
import { type AskedVersion, satisfies, singleVersion, versionsAsked } from '@idunn/kernel/versions';

export interface VersionFacts {
  readonly recipe: Recipe;
  readonly binding: Binding;
  readonly installed: readonly Pick<PinnedTool, 'name' | 'asked' | 'version'>[];
  /** The commit's version files, by path. */
  readonly files: Readonly<Record<string, string>>;
  /** The versions of the machine's own interpreters, by path. */
  readonly versions: Readonly<Record<string, string>>;
}

/** The version in these files is only a minimum: it is the class-file level, which a newer JDK can also write. */
const JAVA_BUILD_FILES = ['pom.xml', 'build.gradle', 'build.gradle.kts'];

/** A warning for each tool that runs in another version than the repository or the recipe asks for. */
export const versionWarnings = (facts: VersionFacts): readonly string[] =>
  TOOL_NAMES.flatMap((name) => {
    const tool = facts.installed.find((pinned) => pinned.name === name);
    return (tool === undefined ? machineToolWarning(facts, name) : installedToolWarning(facts, tool)) ?? [];
  });

function installedToolWarning(
  facts: VersionFacts,
  { name, asked, version }: VersionFacts['installed'][number],
): string | null {
  const wanted = askedByFiles(facts, name);
  // If the recipe agrees with the file, do not warn here: `toolWarnings` already names the nearest available version.
  if (wanted === undefined || satisfies(version, wanted.range) || singleVersion(wanted.range) === asked) return null;
  return (
    `${wanted.file} asks for ${name} ${wanted.range}, but the recipe has ${name} = "${asked}", so ${version} runs. ` +
    `To follow ${wanted.file}, ${versionAdvice(name, wanted)}.`
  );
}

function machineToolWarning(facts: VersionFacts, name: ToolName): string | null {
  const { recipe, versions } = facts;
  const path = programOf(facts, name);
  const version = path && versions[path];
  if (!version) return null;
  const range = recipe.tools?.[name];
  const wanted = askedByFiles(facts, name);
  const unmet = [wanted, range === undefined ? undefined : { range, file: 'The recipe' }].find(
    (requirement) => requirement !== undefined && !satisfies(version, requirement.range),
  );
  if (unmet === undefined) return null;
  const steps = [
    ...(range === unmet.range ? [] : [versionAdvice(name, unmet)]),
    `add "${name}" to tools in the binding`,
  ];
  return (
    `${unmet.file} asks for ${name} ${unmet.range}, but the binding names ${path}, which runs ${name} ${version}. ` +
    `Name another program there. Or let Idunn install it: ${steps.join(', and ')}.`
  );
}

function versionAdvice(name: ToolName, { range }: AskedVersion): string {
  const version = singleVersion(range);
  return `write ${version ? `${name} = "${version}"` : `such a version of ${name}`} under [tools] of the recipe`;
}

/** The path of the machine's own program for a tool. The service's interpreter comes before a build step's program. */
function programOf({ recipe, binding, versions }: VersionFacts, name: ToolName): string | undefined {
  const programs: readonly string[] = TOOL_PROGRAMS[name];
  const interpreters = programsAsked(recipe)
    .flatMap(({ interpreter, becomes }) => [interpreter ?? '', becomes?.interpreter ?? ''])
    .filter((command) => programs.includes(command))
    .map((command) => binding.interpreter[command]?.path);
  const stepPrograms = recipe.step.map(({ profile, argv: [program = ''] }) => {
    const runner = binding.runner[profile];
    return runner && programs.includes(program) ? hostProgramsOf(runner)[program] : undefined;
  });
  return [...interpreters, ...stepPrograms].find((path) => path !== undefined && path in versions);
}

function askedByFiles({ recipe, binding, files }: VersionFacts, name: ToolName): AskedVersion | undefined {
  const parts = binding.source.recipe.split('/');
  const aboveRecipe = parts.map((_, at) => parts.slice(0, -at - 1).join('/') || '.');
  const stepDirectories = recipe.step.map(({ cwd }) => cwd).filter((cwd) => !aboveRecipe.includes(cwd));
  const { pins, ranges } = versionsAsked(name, [...stepDirectories, ...aboveRecipe], (file) => files[file] ?? '');
  // Go's version range is ignored, because Go itself fetches the toolchain that go.mod needs, or says that it cannot.
  const [first] = name === 'go' ? pins : [...pins, ...ranges];
  const isMinimum = first !== undefined && JAVA_BUILD_FILES.includes(posix.basename(first.file));
  return isMinimum ? { ...first, range: `>=${first.range}` } : first;
}
