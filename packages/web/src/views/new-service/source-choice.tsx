const SOURCES = {
  catalogue: 'App from a list',
  git: 'Git repository',
  image: 'Docker image',
  compose: 'Compose file',
} as const;

export const GALLERY = '/new?from=catalogue';

export type ServiceSource = keyof typeof SOURCES;

export const sourceNamed = (name: unknown): ServiceSource =>
  typeof name === 'string' && Object.hasOwn(SOURCES, name) ? (name as ServiceSource) : 'git';

interface Props {
  readonly chosen: ServiceSource;
  readonly onChange: (source: ServiceSource) => void;
}

export const SourceChoice = ({ chosen, onChange }: Props) => (
  <div className="row" role="radiogroup" aria-label="Deploy from">
    {(Object.keys(SOURCES) as ServiceSource[]).map((source) => (
      <label key={source}>
        <input
          type="radio"
          name="source"
          value={source}
          checked={source === chosen}
          onChange={() => onChange(source)}
        />{' '}
        {SOURCES[source]}
      </label>
    ))}
  </div>
);
