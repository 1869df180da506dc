import { Link } from 'wouter';
import { useTargets } from '../../live/index.ts';
import { Health } from '../../parts/index.ts';

export default function Fleet() {
  return (
    <>
      <h1>Fleet</h1>
      {useTargets().map(({ target, health }) => (
        <p key={target}>
          <Health health={health} /> <Link href={`/services/${target}`}>{target}</Link>
        </p>
      ))}
    </>
  );
}
