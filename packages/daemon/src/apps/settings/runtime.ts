// Reads and writes the limits and the health path. Where the binding keeps them depends on what runs the service.

import type { Binding } from '@idunn/config';
import { withoutTable } from '@idunn/config/toml';
import { projectSettings } from '../../projects/settings.ts';
import { withKeys } from './keys.ts';
import type { RuntimeSettings } from './runtime-port.ts';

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
