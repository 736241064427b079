"""The judge that edits are found with."""

import torch

from experiments.weights.classifier import Judge, in_batches


def test_a_judge_learns_a_label_of_photographs_and_leads_images_to_it():
    random = torch.Generator().manual_seed(0)
    photographs = torch.randint(0, 256, (200, 3, 8, 8), generator=random, dtype=torch.uint8)
    redness = photographs[:, 0].float().mean((1, 2))
    judge = Judge(lambda images: images.mean((2, 3)), photographs, redness[:, None], 1e-3)
    scores = in_batches(judge, photographs)[:, 0]
    assert torch.corrcoef(torch.stack([scores, redness]))[0, 1] > 0.99
    assert abs(scores.std() - 1) < 1e-3

    image = torch.zeros(1, 3, 8, 8, requires_grad=True)
    judge(image).sum().backward()
    red, green, blue = image.grad.mean((0, 2, 3))
    assert red > 20 * max(abs(green), abs(blue))
