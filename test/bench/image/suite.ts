import { buildImage, measureImage } from '../../container/build.ts';
import { createBuildah } from '../../container/buildah.ts';
import { formatNumber } from '../spread.ts';
import type { Suite } from '../suite.ts';

/** In bytes. */
interface ImageSize {
  readonly disk: number;
  readonly compressed: number;
}

/** The size of the container image. Needs root, buildah, and busybox-static. */
export const image: Suite<ImageSize> = {
  async measure(_options, progress) {
    progress('building the image');
    const buildah = await createBuildah();
    try {
      const { disk, compressed } = await measureImage(await buildah.unpack(await buildImage(buildah)));
      return { disk, compressed };
    } finally {
      await buildah.remove();
    }
  },
  tables: ({ disk, compressed }) => [
    {
      title: 'Size of the container image',
      head: ['', 'MB'],
      rows: [
        ['on disk', formatNumber(disk / 1e6, 1)],
        ['compressed with gzip', formatNumber(compressed / 1e6, 1)],
      ],
      notes: [],
    },
  ],
};
