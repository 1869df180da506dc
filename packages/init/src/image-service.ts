import { speaksHttp } from './compose/roles.ts';
import type { ImageService } from './write/image.ts';

export interface ImageSummary {
  readonly ports: readonly number[];
  /** The port to serve; `null` if nothing shows which. */
  readonly port: number | null;
  readonly volumes: readonly string[];
}

interface ImageChoices extends Pick<ImageService, 'image' | 'registryUser'> {
  readonly containerPort?: number;
  readonly volume?: readonly string[];
  readonly health?: string | undefined;
  readonly domain?: readonly string[];
  readonly tcp?: boolean;
}

/**
 * Describes the service for a ready-made image. If `facts` is `null`, the image could not be read yet, and is assumed
 * to be a web app with data.
 */
export function imageServiceOf(
  facts: ImageSummary | null,
  options: ImageChoices,
  isRouted: boolean,
): Omit<ImageService, 'target'> {
  const { image, containerPort: port, volume: volumes = [], health, registryUser } = options;
  const isWeb = options.domain !== undefined || health !== undefined;
  const isTcp = options.tcp === true || (!isWeb && !speaksHttp(port ?? facts?.port ?? undefined));
  // An image without any port, route or sign of a website is a background worker, and gets no protocol.
  const isBackground = facts?.ports.length === 0 && port === undefined && !isRouted && !isWeb;
  return {
    image,
    protocol: isTcp ? 'tcp' : isBackground ? null : 'http',
    port,
    volumes,
    isStateless: facts?.volumes.length === 0 && volumes.length === 0,
    health: health === undefined ? undefined : { kind: 'http', path: health },
    variables: [],
    registryUser,
  };
}
