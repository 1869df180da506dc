import type { TabProps } from '../service/bits.tsx';

export default function Variables(_: TabProps) {
  return null;
}
