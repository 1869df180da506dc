import type { PastedProject } from '@idunn/client';
import { Fragment, type ReactNode } from 'react';

function reveal(section: HTMLElement | null): void {
  section?.scrollIntoView({ block: 'nearest' });
}

/** Shows what Compose has read in a pasted file. `children` is the button that adds the service. */
export function Review({ project, children }: Readonly<{ project: PastedProject; children: ReactNode }>) {
  const { services, volumes, unsetVariables, neededGrants, warnings, template, plainProjects = [] } = project.survey;
  const generated = template?.generated ?? [];
  const facts = Object.entries({
    Containers: services.map(({ name, image }) => `${name} (${image ?? 'built here'})`),
    Website: [project.website ?? 'none'],
    'Backed up daily': volumes,
    'Generated secrets': generated,
    'Not set': unsetVariables.map(({ name }) => name),
  }).filter(([, values]) => values.length > 0);
  return (
    <section className="card stack" ref={reveal}>
      <h2>How {project.target} will run</h2>
      <dl className="facts">
        {facts.map(([what, values]) => (
          <Fragment key={what}>
            <dt>{what}</dt>
            <dd>{values.join(', ')}</dd>
          </Fragment>
        ))}
      </dl>
      {generated.length > 0 && <p>The page never shows a secret. If you log in with one, set it in “Variables” now.</p>}
      {services.some(({ image }) => image === null) && (
        <p className="notice warn">
          A pasted file brings no sources to build. For those, run idunn up in their folder.
        </p>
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
      {neededGrants.length > 0 && (
        <div className="notice warn">
          <p>The file reaches the machine. Only the command line can allow that, after you have added it here.</p>
          <ul>
            {neededGrants.map(({ grant, because }) => (
              <li key={grant}>{because}</li>
            ))}
          </ul>
        </div>
      )}
      <p className="muted">As under Docker, its containers may run as root, so deploy only what you trust.</p>
      {children}
    </section>
  );
}
