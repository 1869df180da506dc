import { assignments, expandWords, type Variables } from './expansion.ts';
import { type ImageName, imageName } from './image-name.ts';
import { DockerfileFault, type Instruction, type ParsedDockerfile, parseInstructions } from './instructions.ts';

/** What `FROM`, `COPY --from` or `RUN --mount=from` names. */
export type FromSource =
  | { readonly kind: 'scratch' }
  | { readonly kind: 'stage'; readonly stage: BuildStage }
  | { readonly kind: 'image'; readonly image: ImageName; readonly line: number };

export interface BuildStage {
  /** In lower case. An unnamed stage uses its index. */
  readonly name: string;
  readonly from: Instruction;
  readonly base: FromSource;
  readonly instructions: readonly Instruction[];
  /** The sources that the stage's instructions name with `from`, keyed by the text as written. */
  readonly sources: ReadonlyMap<string, FromSource>;
}

export interface Dockerfile extends Omit<ParsedDockerfile, 'instructions'> {
  /** The arguments before the first `FROM`, and the predefined platform arguments. */
  readonly globals: Variables;
  readonly preamble: readonly Instruction[];
  /** The stages that the wanted stage needs, in dependency order. */
  readonly stages: readonly BuildStage[];
  readonly wanted: BuildStage;
}

export interface DockerfileChoices {
  /** Defaults to the last stage. */
  readonly stage?: string | undefined;
  readonly args: Variables;
  /** In the format of Node's `process.arch`. */
  readonly architecture: string;
}

/** Limits the depth of the recursion that follows stages. */
const MAX_STAGES = 500;

/** Reads what a build of one stage uses. Throws a `DockerfileFault`. */
export function readDockerfile(source: string, { stage, args, architecture }: DockerfileChoices): Dockerfile {
  const { instructions, ...directives } = parseInstructions(source);
  const globals = platformVariables(architecture);
  const drafts: { readonly from: Instruction; readonly name: string; readonly instructions: Instruction[] }[] = [];
  for (const instruction of instructions) {
    if (drafts.length > MAX_STAGES)
      throw new DockerfileFault(instruction.line, `it has more than ${MAX_STAGES} stages`);
    if (instruction.keyword === 'FROM')
      drafts.push({ from: instruction, name: nameOf(instruction, drafts), instructions: [] });
    else if (drafts.length > 0) drafts.at(-1)?.instructions.push(instruction);
    else if (instruction.keyword !== 'ARG')
      throw new DockerfileFault(instruction.line, `${instruction.keyword} stands before the first FROM`);
    else {
      for (const [name, value] of assignments(instruction, globals)) {
        const chosen = args.get(name) ?? value;
        if (chosen !== null) globals.set(name, chosen);
      }
    }
  }

  const stages = new Map<number, BuildStage>();
  const entered = new Set<number>();
  const resolveSource = (written: string, line: number, visibleStages: typeof drafts): FromSource => {
    const word = expandWords(written, globals, line).join(' ');
    const at = visibleStages.findIndex(({ name }, index) => [name, String(index)].includes(word.toLowerCase()));
    if (at !== -1) return { kind: 'stage', stage: stageAt(at, line) };
    if (word === 'scratch') return { kind: 'scratch' };
    const image = imageName(word);
    if (image !== null) return { kind: 'image', image, line };
    const shown = word === written ? word : `${written}, which is "${word}",`;
    throw new DockerfileFault(line, `${shown} names no stage and no image of a registry`);
  };

  const stageAt = (at: number, line: number): BuildStage => {
    const [known, draft] = [stages.get(at), drafts[at]];
    if (known !== undefined) return known;
    if (draft === undefined) throw new DockerfileFault(line, `there is no ${stage ? `stage ${stage}` : 'FROM'}`);
    if (entered.has(at)) throw new DockerfileFault(line, `the stage ${draft.name} needs itself`);
    entered.add(at);
    // `FROM` sees only earlier stages. `--from` also sees later ones, but not the name of its own stage.
    const base = resolveSource(draft.from.text.split(/\s+/)[0] ?? '', draft.from.line, drafts.slice(0, at));
    const others = drafts.with(at, { ...draft, name: '' });
    const sources = draft.instructions.flatMap((instruction) =>
      sourcesOf(instruction).map((written) => [written, resolveSource(written, instruction.line, others)] as const),
    );
    const resolved = { ...draft, base, sources: new Map(sources) };
    stages.set(at, resolved);
    return resolved;
  };

  const wantedIndex =
    stage === undefined ? drafts.length - 1 : drafts.findIndex(({ name }) => name === stage.toLowerCase());
  const wanted = stageAt(wantedIndex, 1);
  const preamble = instructions.filter(({ line }) => line < (drafts[0]?.from.line ?? 0));
  return { ...directives, globals, preamble, stages: [...stages.values()], wanted };
}

export const originsOf = ({ stages }: Dockerfile): readonly FromSource[] =>
  stages.flatMap(({ base, sources }) => [base, ...sources.values()]);

const sourcesOf = ({ flags }: Instruction): readonly string[] =>
  flags.flatMap(({ name, value }) => {
    if (name === 'from') return [value];
    const options = name === 'mount' ? value.split(',') : [];
    return options.filter((option) => option.startsWith('from=')).map((option) => option.slice('from='.length));
  });

function nameOf({ text, line }: Instruction, earlier: readonly { readonly name: string }[]): string {
  const [whole, name] = /^\S+(?:\s+as\s+([a-z][a-z0-9._-]*))?$/.exec(text.toLowerCase()) ?? [];
  if (whole === undefined) throw new DockerfileFault(line, 'write FROM IMAGE, or FROM IMAGE AS NAME');
  if (earlier.some((stage) => stage.name === name)) throw new DockerfileFault(line, `two stages have the name ${name}`);
  return name ?? String(earlier.length);
}

function platformVariables(architecture: string): Map<string, string> {
  const name = { x64: 'amd64', ppc64: 'ppc64le' }[architecture] ?? architecture;
  const values = Object.entries({ PLATFORM: `linux/${name}`, OS: 'linux', ARCH: name, VARIANT: '' });
  return new Map(['BUILD', 'TARGET'].flatMap((side) => values.map(([part, value]) => [side + part, value] as const)));
}
