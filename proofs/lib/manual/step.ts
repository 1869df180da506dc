import { commandsOf, type Fence, fencesOf } from './blocks.ts';

type Texts = Readonly<Record<string, string>>;

/** How the proof types one command block. Its shell lines may call the functions of `prelude.sh`. */
export interface Step {
  readonly page: string;
  /** How the block's first command begins; it tells the block from the others of its page. */
  readonly begins: string;
  /** The machine, unless a prompt names one. The default is the chapter's own. */
  readonly on?: string;
  readonly directory?: string;
  /** A machine of the region that loses its power first. */
  readonly powerOff?: string;
  /** One that gets it back first. */
  readonly powerOn?: string;
  /** Shell lines that make what the page assumes. */
  readonly before?: string;
  /** Placeholders of the block, and the shell words that stand for them. */
  readonly fill?: Texts;
  /** Questions at the terminal, and shell lines that print the answers. */
  readonly answers?: Texts;
  /** Commands, by their beginning, that need what no test has; and what that is. They are only parsed. */
  readonly except?: Texts;
  /** What the terminal must have shown. */
  readonly shows?: RegExp;
  /** Shell lines that must succeed afterwards. */
  readonly after?: string;
}

/** Steps that build on each other. Chapters run side by side, on machines of their own. */
export type Chapter = readonly Step[];

/** The blocks of its page that a step means. The house test sees to it that there is one. */
export const blocksFor = ({ page, begins }: Pick<Step, 'page' | 'begins'>): readonly Fence[] =>
  fencesOf(page).filter((fence) => commandsOf(fence)[0]?.text.startsWith(begins));

export const isExcepted = (step: Pick<Step, 'except'>, text: string): boolean =>
  Object.keys(step.except ?? {}).some((beginning) => text.startsWith(beginning));
