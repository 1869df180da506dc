// Reads and writes the limits and the health path. Where the binding keeps them depends on what runs the service.
import type { ServiceSettings } from '@idunn/client';
import type { Binding, BindingDocument } from '@idunn/config';
import { withoutTable } from '@idunn/config/toml';
import { projectSettings } from '../../projects/settings.ts';
import { type Keys, withKeys } from './keys.ts';

type Limits = ServiceSettings['limits'];

export interface RuntimeSettings {
  /** The saved limits. `containers` are those of the last plan. */
  limitsOf(binding: Binding, containers: readonly string[]): Limits;
  hasLimits(binding: Binding): boolean;
  /** The table and the keys that hold these limits. */
  limitKeys(limits: Readonly<Limits>): readonly [table: string, keys: Keys];
  /** Adds to the notes on saved limits what applies without a limit. */
  withUnlimited(notes: readonly string[]): string[];
  /** The remedy for a service without a memory limit. */
  howToLimit(target: string): string;
  healthPathOf(binding: Binding): string | undefined;
  /** The binding's text with this path. `null` returns to the default check. */
  withHealthPath(bound: BindingDocument, path: string | null): string;
  /** Says what is checked without a health path. */
  readonly defaultCheck: string;
  /** The statuses with which a health path passes. */
  readonly goodStatuses: string;
  /** What the containers may reach on the machine; `null` if the service has no such list. */
  grantsOf(binding: Binding): ServiceSettings['grants'];
}

const programSettings: RuntimeSettings = {
  limitsOf: ({ limits }) => [
    { container: null, memoryBytes: limits.memory_bytes ?? null, cpuMillis: limits.cpu_millis ?? null },
  ],
  hasLimits: ({ limits }) => limits.memory_bytes !== undefined,
  limitKeys: ([limit]) => ['limits', { memory_bytes: limit?.memoryBytes, cpu_millis: limit?.cpuMillis }],
  withUnlimited: (notes) => (notes.length > 0 ? [...notes] : ['Idunn sets no limit on memory or CPU.']),
  howToLimit: (target) =>
    `Add a line such as memory_bytes = 536_870_912 (512 MiB) to [limits] with idunn edit ${target}.`,
  healthPathOf: ({ health }) => health?.path,
  withHealthPath: ({ document }, path) =>
    path ? withKeys(document.text, document, 'health', { path }) : withoutTable(document.text, 'health'),
  defaultCheck: 'The app’s own check applies.',
  goodStatuses: '200 or 204',
  grantsOf: () => null,
};

export const runtimeSettingsOf = ({ compose }: Binding): RuntimeSettings =>
  compose === undefined ? programSettings : projectSettings;
