/*
 * The pretrained backbone, DINOv2. It turns an image into an embedding: a vector in which similar
 * images lie close together. Runs with `startFrom: 'backbone'` train only a small head, such as a
 * linear probe, on the embeddings. The backbone itself is frozen; models/dinov2.ts has its layers.
 */

import { type ImageFormat, imagenetNormalization, type PublishedFile } from './dataset.ts'

/**
 * The width and height of the backbone's input, which is the size of the small crops on which
 * DINOv2 was trained. With 112 pixels it is slower, and on small images less accurate too.
 */
const INPUT_SIZE = 98

export const backbone = {
  /** The name by which a model file refers to the backbone that it needs. */
  name: 'dinov2-small',
  /** The backbone's name among the data sets of a server, and for `lab datasets`. */
  folder: 'photo-network',
  title: 'Pretrained backbone',
  credit: 'DINOv2 by Meta AI (Oquab et al., 2023), Apache License 2.0; weights rounded to 8 bits',
  page: 'https://huggingface.co/facebook/dinov2-small',
  license: 'https://www.apache.org/licenses/LICENSE-2.0',
  /** The dimension of an embedding. */
  width: 384,
  input: {
    imageShape: [INPUT_SIZE, INPUT_SIZE, 3],
    ...imagenetNormalization,
  } satisfies ImageFormat as ImageFormat,
  published: {
    fileName: 'dinov2-small.safetensors',
    url: 'https://huggingface.co/facebook/dinov2-small/resolve/ed25f3a31f01632728cabb09d1542f84ab7b0056/model.safetensors',
    sha256: 'ae1e99fcefd534ed978cdeb8326f08030c96e28b7a81ffcbc98a857c84d14be1',
    bytes: 88_249_960,
  } satisfies PublishedFile,
  /** The published weights, quantized to 8 bits. `path` is relative to the folder of data sets. */
  packed: {
    path: 'photo-network/dinov2-small.bin',
    sha256: '837a8dee47f0347dd0f75ba63f1c253c0d2eb980f47478b0a7701c1eec82a1f8',
    bytes: 21_949_440,
  },
} as const
