import './command.css';
import { useLive } from '../live/index.ts';
import { Copy } from './copy.tsx';
import { inFleet } from './shell-quote.ts';

export const CommandLine = ({ line }: { readonly line: string }) => (
  <span className="command-line">
    <code>{line}</code>
    <Copy text={line} />
  </span>
);

/** A command for this page's fleet. It names the fleet, because the machine may have several. */
export function FleetCommand({ line }: { readonly line: string }) {
  return (
    <CommandLine
      line={inFleet(
        line,
        useLive((live) => live.fleet?.directory),
      )}
    />
  );
}
