import type { TabProps } from '../service/bits.tsx';

export default function Logs(_: TabProps) {
  return null;
}
