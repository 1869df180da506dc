import type { TabProps } from '../service/bits.tsx';

export default function Domains(_: TabProps) {
  return null;
}
