import { existsSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, readFile, rename, stat, utimes } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { PinnedTool } from '@idunn/config';
import {
  type Clock,
  digestJson,
  isDigest,
  type Outcome,
  ok,
  parseJsonOrNull,
  TOOL_NAMES,
  type ToolName,
} from '@idunn/kernel';
import { absentAsNull, namesIfDirectory, removeTree, syncPath, writeDurably } from '../adapters/files.ts';
import { followLink, rootLink } from '../adapters/root-links.ts';
import type { ToolInstaller, ToolOrder, ToolPort } from '../ports/tool-port.ts';
import { createLanes } from '../service/work.ts';

/** A tool that no release uses is kept this long after its last plan, because a build may be about to use it. */
const UNUSED_MS = 2 * 3_600_000;
/**
 * Folders beside the tools. `.pins` records each target's pinned versions, `.uses` records each release's tools, and
 * `.work` is for installations and deletions in progress.
 */
const [PINS, USES, WORK] = ['.pins', '.uses', '.work'];

/** Whether a pinned tool fits this CPU. A service may bring its pins from a machine with another architecture. */
const runsHere = ({ packages }: PinnedTool): boolean =>
  !packages.some(({ file }) => (process.arch === 'arm64' ? /linux-x?64\b/ : /linux-aarch64\b/).test(file));

/** Tools are stored beside the releases, where the users that run services and build steps can reach them. */
export const toolsDirectory = (releases: string): string =>
  followLink(rootLink(releases, 'tools')) ?? join(releases, 'tools');

/** Deletes a removed target's pins. Its tools go once no release has used them for a while. */
export async function removeToolPins(releases: string, target: string): Promise<void> {
  for (const name of TOOL_NAMES) await removeTree(join(toolsDirectory(releases), PINS, `${target}.${name}`));
}

export interface ToolStoreOptions {
  readonly releases: string;
  readonly clock: Clock;
  /** `work` is a directory of the installer's own, on the file system of the tools. */
  readonly openInstaller: (work: string, order: ToolOrder, signal: AbortSignal) => Promise<ToolInstaller>;
  readonly inBackground?:
    | (<T>(
        signal: AbortSignal,
        work: (signal: AbortSignal) => Promise<Outcome<T>>,
        progress: ToolOrder['progress'],
      ) => Promise<Outcome<T>>)
    | undefined;
}

/** A tool's directory appears by one rename, complete and synced. So if it exists, the tool is installed. */
export function createToolStore(options: ToolStoreOptions): ToolPort {
  const { releases, clock, openInstaller, inBackground = (signal, work) => work(signal) } = options;
  const root = toolsDirectory(releases);
  const inTurn = createLanes();
  const pinFile = (target: string, name: ToolName): string => join(root, PINS, `${target}.${name}`);
  const read = async (file: string) => parseJsonOrNull((await readFile(file, 'utf8').catch(absentAsNull)) ?? '');

  const withDirectory = (tool: Omit<PinnedTool, 'digest' | 'directory'>): PinnedTool => {
    const digest = digestJson(tool.packages);
    return { ...tool, digest, directory: join(root, `${tool.name}-${tool.version}-${digest.slice(7, 19)}`) };
  };

  /** Whether the tool's directory exists. The check touches it, which restarts the time that an unused tool is kept. */
  const isInstalled = async ({ directory }: PinnedTool): Promise<boolean> =>
    (await utimes(directory, clock.wallMs() / 1_000, clock.wallMs() / 1_000).catch(absentAsNull)) !== null;

  async function pinOf(order: ToolOrder, name: ToolName, asked: string): Promise<PinnedTool | undefined> {
    if (order.pins === 'newest') return undefined;
    const storedPin = order.pins === 'exact' ? null : ((await read(pinFile(order.target, name))) as PinnedTool | null);
    const pin = [storedPin, ...order.known.filter(runsHere)].find(
      (candidate) => candidate?.name === name && candidate.asked === asked,
    );
    return pin ? withDirectory(pin) : undefined;
  }

  async function install(order: ToolOrder, name: ToolName, asked: string, signal: AbortSignal) {
    await mkdir(root, { recursive: true });
    await chmod(root, 0o755);
    await mkdir(join(root, WORK), { recursive: true, mode: 0o700 });
    // An installer that outlived a crashed daemon still writes to its own directory, never to this one.
    const draft = await mkdtemp(join(root, WORK, 'draft-'));
    try {
      const installer = await openInstaller(join(root, WORK), order, signal);
      const pinned = await pinOf(order, name, asked);
      if (pinned === undefined) order.progress({ step: `find ${name}`, text: `version ${asked}` });
      const resolved = pinned === undefined ? await installer.resolve(name, asked) : ok(pinned);
      if (!resolved.ok) return resolved;
      const tool = withDirectory({ name, asked, version: resolved.value.version, packages: resolved.value.packages });
      if (!(await isInstalled(tool))) {
        const say = (text: string) =>
          order.progress({ step: `install ${name}`, text: `version ${tool.version}, ${text}` });
        say('once for all services');
        const installation = await installer.install(tool, join(draft, name), say);
        if (!installation.ok) return installation;
        await rename(join(draft, name), tool.directory);
        await chmod(tool.directory, 0o555);
        await syncPath(root);
        // This call only touches the directory, so that a clean-up does not take the new tool for stale.
        await isInstalled(tool);
      }
      if (order.pins !== 'exact') await writeNote(PINS, basename(pinFile(order.target, name)), tool);
      return ok(tool);
    } finally {
      await removeTree(draft);
    }
  }

  async function writeNote(part: string, name: string, value: unknown): Promise<void> {
    await mkdir(join(root, part), { recursive: true, mode: 0o700 });
    await writeDurably(join(root, part, name), JSON.stringify(value), 0o600);
  }

  return {
    hasCompiler: () => existsSync('/usr/bin/gcc'),

    async provide(order, signal) {
      const tools: PinnedTool[] = [];
      let hasInstalled = false;
      for (const [name, asked] of order.asked) {
        const pinned = await pinOf(order, name, asked);
        const isReady = pinned !== undefined && (await isInstalled(pinned));
        hasInstalled ||= !isReady;
        if (!isReady) order.onInstall?.();
        const tool = isReady
          ? ok(pinned)
          : await inBackground(signal, (stop) => inTurn(WORK, () => install(order, name, asked, stop)), order.progress);
        // After a cancellation the downloads stay, so the next attempt gets further. After a failure they are deleted,
        // because the disk may be full.
        if (!tool.ok && !signal.aborted) await inTurn(WORK, () => removeTree(join(root, WORK)));
        if (!tool.ok) return tool;
        tools.push(tool.value);
      }
      if (hasInstalled) await inTurn(WORK, () => removeTree(join(root, WORK)));
      return ok(tools);
    },

    usedBy: (release, tools) =>
      writeNote(
        USES,
        release,
        tools.map(({ directory }) => basename(directory)),
      ),

    async sweep(installed) {
      const used = new Set<string>();
      // Read the notes before the list of releases. A release is installed before its note is written, so the other
      // order could delete a new release's note.
      const noted = (await namesIfDirectory(join(root, USES))).filter(isDigest);
      const installedReleases = noted.length === 0 ? [] : await installed();
      for (const release of noted) {
        if (!installedReleases.includes(release)) await removeTree(join(root, USES, release));
        else for (const name of (await read(join(root, USES, release))) as string[]) used.add(name);
      }

      for (const name of await namesIfDirectory(root)) {
        const isStale = async () => (await stat(join(root, name))).mtimeMs < clock.wallMs() - UNUSED_MS;
        if (name === PINS || name === USES || used.has(name) || !(await isStale())) continue;
        await inTurn(WORK, async () => {
          // Rename the tool before deleting it, because a half-deleted directory under its name would count as
          // installed.
          await mkdir(join(root, WORK), { recursive: true, mode: 0o700 });
          if (name !== WORK && (await isStale())) {
            await chmod(join(root, name), 0o700);
            await rename(join(root, name), join(await mkdtemp(join(root, WORK, 'old-')), name));
          }
          await removeTree(join(root, WORK));
        });
      }

      for (const name of await namesIfDirectory(join(root, PINS))) {
        const pin = (await read(join(root, PINS, name))) as PinnedTool | null;
        if (pin !== null && !existsSync(pin.directory)) await removeTree(join(root, PINS, name));
      }
    },
  };
}
