import type { TabProps } from '../service/bits.tsx';

export function Jobs(_: TabProps) {
  return null;
}
