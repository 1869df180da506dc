import type { TabProps } from '../service/bits.tsx';

export default function Backups(_: TabProps) {
  return null;
}
