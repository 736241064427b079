"""The portrait layer: edited keyframes beyond the face mesh, such as headwear, hair and clothes."""
