"""The head parser's weights as a TFLite model, which runs without PyTorch and four times as fast.

The graph is that of ``experiments/weights/parser/network.py``, followed by a sigmoid; a test compares both.
"""

from collections.abc import Mapping
from typing import Any

import flatbuffers
import numpy as np
from ai_edge_litert import schema_py_generated as schema

SIZE = 128  # the side in px of the input and of the masks
TAPS = (1, 3, 5, 11)  # layers of the trunk that the decoder reads: 64, 32, 16 and 8 px
STRIDED = (2, 4, 6)  # blocks of the trunk that halve the size
BATCH_NORM_EPS = 1e-5
Activation, Operator, Options = schema.ActivationFunctionType, schema.BuiltinOperator, schema.BuiltinOptions


class _Graph:
    """A TFLite graph that is built operator by operator; values are indices of tensors (1, H, W, C)."""

    def __init__(self) -> None:
        self.graph: Any = schema.SubGraphT(tensors=[], operators=[])  # the schema declares every field as optional
        self.buffers = [schema.BufferT()]
        self.codes: list[int] = []

    def tensor(self, shape: list[int], data: np.ndarray | None = None) -> int:
        kind = schema.TensorType.INT32 if data is not None and data.dtype == np.int32 else schema.TensorType.FLOAT32
        if data is not None:
            self.buffers.append(schema.BufferT(data=np.frombuffer(data.tobytes(), np.uint8)))
        buffer = 0 if data is None else len(self.buffers) - 1
        self.graph.tensors.append(schema.TensorT(shape=shape, type=kind, buffer=buffer))
        return len(self.graph.tensors) - 1

    def shape(self, x: int) -> list[int]:
        return self.graph.tensors[x].shape

    def apply(self, code: int, inputs: list[int | np.ndarray], shape: list[int], options: Any = None) -> int:
        if code not in self.codes:
            self.codes.append(code)
        indices = [one if isinstance(one, int) else self.tensor(list(one.shape), one) for one in inputs]
        output = self.tensor(shape)
        operator = schema.OperatorT(self.codes.index(code), indices, [output])
        if options is not None:
            operator.builtinOptionsType = getattr(Options, type(options).__name__.removesuffix("T"))
            operator.builtinOptions = options
        self.graph.operators.append(operator)
        return output

    def conv(self, x: int, weight: np.ndarray, bias: np.ndarray, activation: int = 0, stride: int = 1) -> int:
        """A convolution with PyTorch's weights (out, in, k, k); with one input channel, a depthwise one."""
        side = self.shape(x)[1] // stride
        values = {"strideW": stride, "strideH": stride, "fusedActivationFunction": activation}
        options: schema.DepthwiseConv2DOptionsT | schema.Conv2DOptionsT
        if weight.shape[1] == 1:
            code = Operator.DEPTHWISE_CONV_2D
            order = (1, 2, 3, 0)
            options = schema.DepthwiseConv2DOptionsT(depthMultiplier=1, **values)
        else:
            code = Operator.CONV_2D
            order = (0, 2, 3, 1)
            options = schema.Conv2DOptionsT(**values)
        return self.apply(code, [x, weight.transpose(order), bias], [1, side, side, len(weight)], options)

    def add(self, x: int, y: int) -> int:
        return self.apply(Operator.ADD, [x, y], self.shape(x), schema.AddOptionsT())

    def resize(self, x: int, side: int) -> int:
        """Bilinear."""
        size = np.full(2, side, np.int32)
        options = schema.ResizeBilinearOptionsT(halfPixelCenters=True)
        return self.apply(Operator.RESIZE_BILINEAR, [x, size], [1, side, side, self.shape(x)[3]], options)

    def repeat(self, x: int) -> int:
        """Twice the size, nearest neighbour; by operators that the CPU backend has."""
        _, side, _, channels = self.shape(x)
        four = self.apply(
            Operator.CONCATENATION, [x] * 4, [1, side, side, 4 * channels], schema.ConcatenationOptionsT(axis=3)
        )
        shape = [1, 2 * side, 2 * side, channels]
        return self.apply(Operator.DEPTH_TO_SPACE, [four], shape, schema.DepthToSpaceOptionsT(blockSize=2))

    def to_bytes(self, x: int, y: int) -> bytes:
        self.graph.inputs = [x]
        self.graph.outputs = [y]
        codes = [schema.OperatorCodeT(deprecatedBuiltinCode=code, builtinCode=code) for code in self.codes]
        model = schema.ModelT(version=3, operatorCodes=codes, subgraphs=[self.graph], buffers=self.buffers)
        builder = flatbuffers.Builder(1 << 22)
        builder.Finish(model.Pack(builder), b"TFL3")
        return bytes(builder.Output())


def to_tflite(state: Mapping[str, np.ndarray], side: int = SIZE) -> bytes:
    """Convert a float32 state dict to a model from ImageNet-normalised (side, side, 3) to masks (SIZE, SIZE, C)."""
    graph = _Graph()

    def conv(x: int, name: str, activation: int = Activation.NONE, stride: int = 1) -> int:
        return graph.conv(x, state[f"{name}.weight"], state[f"{name}.bias"], activation, stride)

    def merge(x: int, level: int) -> int:
        """A convolution with its batch norm folded in."""
        gain, bias, mean, variance = (
            state[f"merge.{level}.1.{name}"] for name in ("weight", "bias", "running_mean", "running_var")
        )
        gain = gain / np.sqrt(variance + np.float32(BATCH_NORM_EPS))
        weight = state[f"merge.{level}.0.weight"] * gain[:, None, None, None]
        return graph.conv(x, weight, bias - gain * mean, Activation.RELU)

    image = graph.tensor([1, side, side, 3])
    x = conv(image, "trunk.0.0", Activation.RELU6, 2)
    taps = list[int]()
    for number in range(1, TAPS[-1] + 1):
        block = f"trunk.{number}"
        y = conv(x, f"{block}.expand", Activation.RELU6) if f"{block}.expand.weight" in state else x
        y = conv(conv(y, f"{block}.spatial", Activation.RELU6, 2 if number in STRIDED else 1), f"{block}.project")
        x = graph.add(x, y) if graph.shape(x) == graph.shape(y) else y
        if number in TAPS:
            taps.append(conv(x, f"lateral.{len(taps)}"))
    x = merge(taps[-1], len(taps) - 1)
    for level in reversed(range(len(taps) - 1)):
        x = merge(graph.add(taps[level], graph.repeat(x)), level)
    logits = graph.resize(conv(x, "output"), SIZE)
    return graph.to_bytes(image, graph.apply(Operator.LOGISTIC, [logits], graph.shape(logits)))
