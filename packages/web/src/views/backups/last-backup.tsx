import type { TabProps } from '../service/bits.tsx';

export function LastBackup(_: TabProps) {
  return null;
}
