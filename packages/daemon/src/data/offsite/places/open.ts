import { placeKindOf } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { folderPlace } from './folder.ts';
import type { OffsitePlace, PlaceSettings } from './port.ts';
import { openS3 } from './s3.ts';
import { openSftp } from './sftp.ts';

/** Checks the URL and the credentials, and makes no request. */
export async function openPlace(settings: PlaceSettings): Promise<Outcome<OffsitePlace>> {
  switch (placeKindOf(settings.url)) {
    case 'folder':
      return ok(folderPlace(settings.url));
    case 'sftp':
      return openSftp(settings);
    case 's3':
      return openS3(settings);
  }
}
