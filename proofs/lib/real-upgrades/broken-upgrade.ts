import { globSync } from 'node:fs';
import { join } from 'node:path';
import type { LayerSource } from '../../../tests/e2e/lib/compose-host/layers.ts';
import { type App, newest, type Site } from './app.ts';

/** What could notice the fault first, as a report of it suggests. */
export type Kind =
  'public errors' | 'logged-in reads' | 'comparison' | 'rows' | 'browser' | 'login' | 'jobs' | 'nothing';

/** An upgrade that starts and passes its health check, but that its users would call broken. */
export interface BrokenUpgrade {
  /** Unique, and fit to be an image's tag. */
  readonly name: string;
  readonly app: App;
  readonly kind: Kind;
  /** What a user sees, and the public report that it follows. */
  readonly story: string;
  /** The sound version before it. By default the app's newest. */
  readonly from?: string;
  /** Another real version. By default `from`. */
  readonly to?: string;
  /** Files on top of that version's image. The layer's script does not see the image's files. */
  readonly layer?: LayerSource;
  /** Changes of the image's configuration, such as `Cmd`. `Env` is added to the image's. */
  readonly config?: { readonly Env?: readonly string[]; readonly [key: string]: unknown };
  /** Changes of the repository's files by their text, by path. A new file's text is empty. */
  readonly edits?: Readonly<Record<string, (text: string) => string>>;
  /** Uses the app as its user would. It must answer `false` for the sound version. */
  isBroken(site: Site): Promise<boolean>;
}

/** Each file in `broken/` exports its `cases`. */
export async function loadBrokenUpgrades(): Promise<BrokenUpgrade[]> {
  const files = globSync(join(import.meta.dirname, 'broken/*.ts')).toSorted();
  const modules = await Promise.all(files.map((file) => import(file) as Promise<{ cases?: BrokenUpgrade[] }>));
  return modules.flatMap(({ cases = [] }) => cases);
}

export const soundVersionOf = ({ app, from }: BrokenUpgrade): string => from ?? newest(app);

/** Whether a use of the app rejects. For `isBroken`. */
export const fails = (use: Promise<unknown>): Promise<boolean> =>
  use.then(
    () => false,
    () => true,
  );
