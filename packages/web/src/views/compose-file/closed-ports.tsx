import type { ProjectGrant } from '@idunn/client';
import { commandLine } from '../../actions/orders.ts';
import { Command } from '../../components/form.tsx';

/** The ports that a compose file publishes and Idunn does not, each with the command that opens it. */
export const ClosedPorts = ({
  target,
  ports = [],
}: Readonly<{ target: string; ports: readonly ProjectGrant[] | undefined }>) =>
  ports.length > 0 && (
    <details>
      <summary>Further ports of the file stay closed. Its containers still reach each other.</summary>
      {ports.map(({ grant, because }) => (
        <div key={grant} className="stack">
          <p>In the file, {because}. To allow that once it is deployed, run this on your computer:</p>
          <Command text={commandLine(['up', target, '--grant', grant])} />
        </div>
      ))}
    </details>
  );
