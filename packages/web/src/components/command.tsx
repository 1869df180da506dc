import './command.css';
import { Copy } from './copy.tsx';
import { usePlaced } from './use-place.ts';

export const CommandLine = ({ line }: { readonly line: string }) => (
  <span className="command-line">
    <code>{line}</code>
    <Copy text={line} />
  </span>
);

/** A command for this page's server and fleet. */
export const FleetCommand = ({ line }: { readonly line: string }) => <CommandLine line={usePlaced(line)} />;
