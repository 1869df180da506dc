import type { TabProps } from '../service/bits.tsx';

export default function Timeline(_: TabProps) {
  return null;
}
