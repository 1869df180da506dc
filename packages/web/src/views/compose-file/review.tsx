import type { PastedProject } from '@idunn/client';
import { Fragment, type ReactNode } from 'react';
import { ClosedPorts } from './closed-ports.tsx';
import { ProxyNetwork } from './proxy-network.tsx';
import { ProposedWebsites } from './websites.tsx';

interface Props {
  readonly project: PastedProject;
  /** An app has a form of its own, which asks for the variables and says what a template may do. */
  readonly source: 'text' | 'repository' | 'app';
  /** The form that adds the service. */
  readonly children?: ReactNode;
}

/** Shows what Compose has read. */
export function Review({ project, source, children }: Props) {
  const isApp = source === 'app';
  const { services, volumes, unsetVariables, neededGrants, warnings, template, plainProjects = [] } = project.survey;
  const generated = template?.generated ?? [];
  const facts = Object.entries({
    Containers: services.map(({ name, image }) => `${name} (${image ?? 'built here'})`),
    Website: [project.website ?? 'none'],
    'Backed up daily': volumes,
    'Generated secrets': generated,
  }).filter(([, values]) => values.length > 0);
  return (
    <section className="card stack">
      <h2>How {project.target} will run</h2>
      <dl className="facts">
        {facts.map(([what, values]) => (
          <Fragment key={what}>
            <dt>{what}</dt>
            <dd>
              <FoldedList values={values} />
            </dd>
          </Fragment>
        ))}
      </dl>
      <ProposedWebsites websites={project.websites ?? []} />
      {!isApp && unsetVariables.length > 0 && (
        <p className="notice warn">
          No value for {unsetVariables.map(({ name }) => name).join(', ')}. Fill in the form above, unless the app works
          without.
        </p>
      )}
      {!isApp && generated.length > 0 && (
        <p>The page never shows a secret. If you log in with one, set it in “Variables” now.</p>
      )}
      {source === 'text' && services.some(({ image }) => image === null) && (
        <p className="notice warn">A pasted file brings no sources to build. For those, choose “Git repository”.</p>
      )}
      {plainProjects.map(({ name }) => (
        <p key={name} className="notice warn">
          Docker Compose has a similar project, {name}. This one starts empty. To go on with that data, run idunn up in
          its folder instead.
        </p>
      ))}
      {warnings.map((warning) => (
        <p key={warning} className="notice warn">
          {warning}
        </p>
      ))}
      <ClosedPorts target={project.target} ports={project.survey.closedPorts} />
      {neededGrants.length > 0 && (
        <div className="notice warn">
          <p>The file needs access to the server. The next step shows the command that allows it.</p>
          <ul>
            {neededGrants.map(({ grant, because }) => (
              <li key={grant}>{because}</li>
            ))}
          </ul>
          <ProxyNetwork grants={neededGrants} />
        </div>
      )}
      {!isApp && (
        <p className="muted">As under Docker, its containers may run as root, so deploy only what you trust.</p>
      )}
      {children}
    </section>
  );
}

const UNFOLDED_LIMIT = 6;

/** Folds a long list, which would push the warnings out of view. */
const FoldedList = ({ values }: Readonly<{ values: readonly string[] }>) =>
  values.length <= UNFOLDED_LIMIT ? (
    values.join(', ')
  ) : (
    <details>
      <summary>Show all {values.length}</summary>
      {values.map((value) => (
        <div key={value}>{value}</div>
      ))}
    </details>
  );
