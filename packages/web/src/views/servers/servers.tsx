import type { TabProps } from '../service/bits.tsx';

export function Servers(_: TabProps) {
  return null;
}
