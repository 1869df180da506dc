import type { TabProps } from '../service/bits.tsx';

export function Recent(_: TabProps) {
  return null;
}
