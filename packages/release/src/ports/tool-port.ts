import type { PinnedTool } from '@idunn/config';
import type { Digest, Outcome, ToolName } from '@idunn/kernel';
import type { ReleaseProgress } from './release-port.ts';

export interface ToolOrder {
  readonly target: string;
  readonly asked: readonly (readonly [name: ToolName, version: string])[];
  /** The tools of the plan that serves, or that a rollback returns to. */
  readonly known: readonly PinnedTool[];
  /**
   * Which versions to use. `kept` takes the target's last pins, and falls back to `known`. `exact` takes pins only from
   * `known`. `newest` ignores all pins and resolves each version again.
   */
  readonly pins: 'kept' | 'exact' | 'newest';
  /** Proxies, certificates and mirrors. */
  readonly network: Readonly<Record<string, string>>;
  readonly progress: ReleaseProgress;
  readonly onInstall?: (() => void) | undefined;
}

export interface ProvidedTools {
  readonly tools: readonly PinnedTool[];
  /** Whether the machine on which the tools are installed has a C compiler. */
  readonly hasCompiler: boolean;
}

export interface ToolProvider {
  readonly provideTools: (order: ToolOrder, signal: AbortSignal) => Promise<Outcome<ProvidedTools>>;
}

/** The languages and package tools of this machine, which all targets share. */
export interface ToolPort {
  /** Pins each tool, and installs it unless it is there. */
  provide(order: ToolOrder, signal: AbortSignal): Promise<Outcome<readonly PinnedTool[]>>;
  hasCompiler(): boolean;
  usedBy(release: Digest, tools: readonly PinnedTool[]): Promise<void>;
  /** Deletes the tools that no installed release uses. */
  sweep(installed: () => Promise<readonly Digest[]>): Promise<void>;
}

export interface ToolInstaller {
  resolve(name: ToolName, asked: string): Promise<Outcome<Pick<PinnedTool, 'version' | 'packages'>>>;
  /**
   * Fills the temporary directory `draft` with synced, read-only files that will work once it is renamed to the tool's
   * directory.
   */
  install(tool: PinnedTool, draft: string, say: (text: string) => void): Promise<Outcome<unknown>>;
}
